package pemfile

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"encoding/asn1"
	"encoding/pem"
	"errors"
	"slices"
	"testing"
)

func TestCompressedKey(t *testing.T) {
	c := issue("device", nil)
	whole := c.RawSubjectPublicKeyInfo
	point := whole[len(whole)-64:]
	short := slices.Concat([]byte(compressedHead), []byte{2 | point[63]&1}, point[:32])
	for _, file := range [][]byte{short, pem.EncodeToMemory(&pem.Block{Type: publicKeyLabel, Bytes: short})} {
		if _, der, err := PublicKey(file); err != nil || !bytes.Equal(der, whole) {
			t.Errorf("%x, %v", der, err)
		}
	}

	var signed struct {
		Content, Algorithm asn1.RawValue
		Signature          asn1.BitString
	}
	must(asn1.Unmarshal(c.Raw, &signed))
	signed.Content.Bytes, signed.Content.FullBytes = bytes.Replace(signed.Content.Bytes, whole, short, 1), nil
	sum := sha256.Sum256(must(asn1.Marshal(signed.Content)))
	signature := must(ecdsa.SignASN1(rand.Reader, c.key, sum[:]))
	signed.Signature = asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)}
	der := must(asn1.Marshal(signed))
	for name, file := range savedForms(certificateLabel, der) {
		if _, err := Certificates([]byte(file)); !errors.Is(err, ErrCompressedKey) {
			t.Errorf("%s, to be stored: %v", name, err)
		}
		all, err := PresentedCertificates([]byte(file))
		if err != nil || !bytes.Equal(all[0].Raw, der) || !c.key.PublicKey.Equal(all[0].PublicKey) || all[0].CheckSignatureFrom(c.Certificate) != nil {
			t.Errorf("%s: %v", name, err)
		}
	}
	for n := range der {
		if _, err := ParsePresented(der[:n]); err == nil {
			t.Errorf("it reads the first %d bytes", n)
		}
	}
}
