package conn

import (
	"bytes"
	"encoding/hex"
	"strings"
	"testing"
)

// The bytes are those of docs/formats/session.md.
func TestSideSessionsAreGolden(t *testing.T) {
	raw, _ := hex.DecodeString("01" + "0105" + "08" + "0080c00002011634" +
		"2f" + "0100c0a8" + strings.Repeat("11", 40) + "000161" + "03" + "124100")
	sides, err := parseSideSessions(raw, Keys{})
	if err != nil || len(sides) != 1 || !bytes.Equal(appendSideSessions(nil, sides), raw) {
		t.Fatalf("%+v, %v", sides, err)
	}
	s := sides[0]
	if !s.isDownload || s.serial != 5 || s.Peer().Identity != "a" || s.path.Peer.String() != "192.0.2.1:5684" {
		t.Errorf("%+v", s)
	}
	for cut := range raw {
		sides, _ := parseSideSessions(raw[:cut], Keys{})
		if len(sides) > 0 {
			t.Errorf("%d bytes are read as a session", cut)
		}
	}
}

func TestResumedSideSessionIsGolden(t *testing.T) {
	raw, _ := hex.DecodeString("01" + "0205" + "08" + "0080c00002011634" +
		"2f" + "0100c0a8" + strings.Repeat("11", 40) + "000161" + "03" + "124100")
	sides, err := parseSideSessions(raw, Keys{})
	if err != nil || len(sides) != 1 || !bytes.Equal(appendSideSessions(nil, sides), raw) {
		t.Fatalf("%+v, %v", sides, err)
	}
	if sides[0].origin != ResumedHandshake || sides[0].isDownload {
		t.Errorf("%+v", sides[0])
	}
}
