package wire

import (
	"encoding/hex"
	"net/netip"
	"testing"
)

func TestPathOfAStream(t *testing.T) {
	path := ReturnPath{Node: 9, Peer: netip.MustParseAddrPort("192.0.2.1:5683"), Listener: SecureListener, Stream: 0xa1b2c3d4}
	encoded := path.Append(nil)
	if got, want := hex.EncodeToString(encoded), "2880c00002011633a1b2c3d40000000000000009"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if parsed, n, err := ParseReturnPath(encoded); parsed != path || n != len(encoded) || err != nil {
		t.Errorf("parsed %+v from %d bytes: %v", parsed, n, err)
	}
	for n := range encoded {
		if _, _, err := ParseReturnPath(encoded[:n]); err == nil {
			t.Errorf("the first %d bytes were accepted", n)
		}
	}
	overUDP := path
	overUDP.Stream = 0
	if path.SamePeer(overUDP) {
		t.Error("a UDP datagram from the same address and port passes for the connection")
	}
}
