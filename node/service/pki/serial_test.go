package pki_test

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/rand"
	"crypto/sha256"
	"crypto/x509"
	"encoding/asn1"
	"testing"

	"dormouse/node/service/pki"
	"dormouse/node/service/pki/pkitest"
)

// issueNegative returns a certificate with the serial C5A3816F and no sign byte, which crypto/x509 does not make.
func issueNegative(w *world, root *pair, name string) *pair {
	return makeNegative(w, root, root.Issue(name, serial(0x45a3816f)))
}

// makeNegative sets the first bit of the serial 45A3816F, and has root sign the certificate again.
func makeNegative(w *world, root, p *pair) *pair {
	var c struct {
		Signed, Algorithm asn1.RawValue
		Signature         asn1.BitString
	}
	_, err := asn1.Unmarshal(bytes.Replace(p.Raw, []byte{2, 4, 0x45, 0xa3}, []byte{2, 4, 0xc5, 0xa3}, 1), &c)
	w.must(err)
	digest := sha256.Sum256(c.Signed.FullBytes)
	signature, err := ecdsa.SignASN1(rand.Reader, root.Key, digest[:])
	w.must(err)
	c.Signature = asn1.BitString{Bytes: signature, BitLength: 8 * len(signature)}
	der, err := asn1.Marshal(c)
	w.must(err)
	p.Certificate, err = x509.ParseCertificate(der)
	w.must(err)
	return p
}

func TestEachSpellingOfASerialRevokes(t *testing.T) {
	root := pkitest.NewCA("Root", nil)
	negative, long := issueNegative(newWorld(t), root, "a"), root.Issue("a", serial(0x1a2b3c4d5e6f7a8b))
	for file, device := range map[string]*pair{
		"serial=-3A5C7E91": negative, "c5:a3:81:6f": negative, "3A5C7E91": negative, negative.PEM(): negative,
		string(root.RevocationList(negative.Certificate)): negative, long.SerialNumber.String(): long,
	} {
		w := newWorld(t)
		w.trust("acme", root)
		w.register("acme", "a", "X509", nil)
		w.want(atServer, chain(device), "in as a")
		w.must(w.RevokeFile(t.Context(), admin("acme"), []byte(file)))
		w.want(atServer, chain(device), "revoked for acme")
	}
}

func TestSerialsThatMayBeDecimal(t *testing.T) {
	for text, ambiguous := range map[string]bool{
		"4097": true, "1A\r\n13\r\n": true, "-979140241": true, "99999999999": true, "\xff\xfe1\x003\x00": true,
		"SERIAL NO.,DATE\n\"4097\",2026-01-11T16:12:36.288Z": true, "serial in hex\nSERIAL NO.,DATE\n4097": false, "serialNumberInHex\n4097": false,
		"7\n0x13\n0013\nserial=13\n10:01\n1A": false, "100000000000": false, pkitest.NewCA("Root", nil).PEM(): false,
	} {
		if err := pki.CheckAmbiguous([]byte(text)); (err != nil) != ambiguous {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestTheRouteReadsAShortSerialAsHexAlone(t *testing.T) {
	root := pkitest.NewCA("Root", nil)
	for _, file := range []string{"13", "serial in hex\nSERIAL NO.,DATE\n13"} {
		w := newWorld(t)
		w.trust("acme", root)
		w.register("acme", "a", "X509", nil)
		w.must(w.RevokeFile(t.Context(), admin("acme"), []byte(file)))
		w.want(atServer, chain(root.Issue("a", serial(0x13))), "revoked for acme")
		w.want(atServer, chain(root.Issue("a", serial(13))), "in as a")
	}
}

func TestACAWithANegativeSerialIsTrusted(t *testing.T) {
	w, root := newWorld(t), pkitest.NewCA("Root", nil, serial(0x45a3816f))
	root = makeNegative(w, root, root)
	w.trust("acme", root)
	w.register("acme", "a", "X509", nil)
	w.want(atServer, chain(root.Issue("a")), "in as a")
}
