package pemfile

import (
	"bytes"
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
	certificate := pem.EncodeToMemory(&pem.Block{Type: certificateLabel, Bytes: bytes.Replace(c.Raw, whole, short, 1)})
	if _, err := Certificates(certificate); !errors.Is(err, ErrCompressedKey) {
		t.Errorf("a certificate: %v", err)
	}
}
