package session

import (
	"bytes"
	"errors"
	"testing"

	"dormouse/codec/dtlsrec"
)

func TestTLSSessionIsGolden(t *testing.T) {
	s, err := NewTLS([]byte{0xaa, 0xbb})
	if err != nil {
		t.Fatal(err)
	}
	secret, state := s.AppendSecret(nil), s.AppendState(nil)
	if !bytes.Equal(secret, unhex(t, "02aabb")) || !bytes.Equal(state, unhex(t, "20")) {
		t.Fatalf("secret %x, state %x", secret, state)
	}
	read := reload(t, secret, state)
	if clear(secret); !read.IsTLS() || !bytes.Equal(read.Proof, s.Proof) || read.Dirty() || read.Ended() {
		t.Errorf("%+v", read)
	}
	for _, other := range []string{"", "2000", "124100"} {
		if err := read.ParseState(unhex(t, other)); !errors.Is(err, ErrRecord) {
			t.Errorf("the state %q of a TLS session: %v", other, err)
		}
	}
	overDTLS := reload(t, unhex(t, goldenSecrets[0].hex), unhex(t, "124100"))
	if err := overDTLS.ParseState(state); !errors.Is(err, ErrRecord) {
		t.Errorf("a DTLS session with the state of a TLS session: %v", err)
	}
}

// The secret of a TLS session is only a proof. Such a session has no keys, so it opens and seals nothing.
func FuzzParseTLSSecret(f *testing.F) {
	for _, length := range []int{0, 1, MaxProof, MaxProof + 1} {
		f.Add(make([]byte, length))
	}
	d, _ := start(f, established(dtlsrec.CCM8, false, nil))
	record := d.say("hello")
	f.Fuzz(func(t *testing.T, proof []byte) {
		secret := append([]byte{tlsVersion}, proof...)
		s, err := ParseSecret(secret)
		if isValid := len(proof) > 0 && len(proof) <= MaxProof; (err == nil) != isValid {
			t.Fatalf("a proof of %d bytes: %v", len(proof), err)
		}
		if err != nil {
			return
		}
		contents, _ := s.Open(record)
		if !bytes.Equal(s.AppendSecret(nil), secret) || len(contents) > 0 || len(s.Seal(nil, proof)) > 0 {
			t.Fatalf("%x: %+v", secret, s)
		}
	})
}
