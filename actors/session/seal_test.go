package session

import (
	"testing"

	"dormouse/codec/dtlsrec"
)

func TestNoRecordExceedsTheLimit(t *testing.T) {
	for peer, most := range map[string]int{"": 512, "cid": 511} {
		s, err := New(Established{Secrets: dtlsrec.Secrets{Suite: dtlsrec.ECDSACCM8, Master: make([]byte, 48)}, Peer: []byte(peer), RecordLimit: 512})
		if err != nil {
			t.Fatal(err)
		}
		if s.MaxMessage() != most || s.Seal(nil, make([]byte, most)) == nil || s.Seal(nil, make([]byte, most+1)) != nil || s.Ended() {
			t.Errorf("with the Connection ID %q: at most %d bytes", peer, s.MaxMessage())
		}
	}
}
