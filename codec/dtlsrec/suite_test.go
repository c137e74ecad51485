package dtlsrec

import (
	"bytes"
	"testing"
)

// A session with a certificate has the records of one with a pre-shared key, and so their cost.
func TestECDSASuitesHaveTheRecordsOfPSK(t *testing.T) {
	record := func(s Suite) []byte {
		c, err := NewCipher(Secrets{Suite: s, Master: make([]byte, masterLen)}, true)
		if err != nil {
			t.Fatal(err)
		}
		return c.Seal(nil, TypeApplicationData, 1, 9, []byte("cid"), []byte("good morning"))
	}
	for ecdsa, psk := range map[Suite]Suite{0xc0ae: CCM8, 0xc0ac: CCM, 0xc02b: GCM, 0xc023: CBCSHA256} {
		if !ecdsa.ECDSA() || psk.ECDSA() || ecdsa.KeyBlockLen() != psk.KeyBlockLen() || !bytes.Equal(record(ecdsa), record(psk)) {
			t.Errorf("%v differs from %v", ecdsa, psk)
		}
	}
}
