package ids

import (
	"encoding/hex"
	"strings"
	"testing"
)

func TestSessionID(t *testing.T) {
	key, other := Key{1}, Key{2}
	id := key.NewSessionID(291, [12]byte{0xde, 0xad, 0xbe, 0xef, 1, 2, 3, 4, 5, 6, 7, 8})
	if text := hex.EncodeToString(id[:]); !strings.HasPrefix(text, "2123deadbeef") || !strings.HasSuffix(text, "0102030405060708") {
		t.Errorf("the session ID is %s", text)
	}
	if !key.IssuedSessionID(id) || other.IssuedSessionID(id) || id.CID().Shard() != 291 {
		t.Errorf("%x must be known under its own key only, and name the shard 291", id)
	}
	if _, _, err := key.ParseCID(id[:CIDLen]); err == nil {
		t.Error("a DTLS record could be routed by a session ID")
	}
	var fromCID SessionID
	cid := key.NewCID(291, 7)
	copy(fromCID[:], cid[:])
	if key.IssuedSessionID(fromCID) {
		t.Error("a Connection ID passes for a session ID")
	}
}
