package trace

import (
	"bytes"
	"net/netip"
	"os"
	"testing"

	"dormouse/codec/coap"
	"dormouse/codec/model"
)

// TestCapture: the bytes are those of a file that Wireshark reads, with right checksums.
func TestCapture(t *testing.T) {
	k := newTalk(t, MaxBytes)
	k.says(false, get(1, "a"))
	b := NewBook(MaxBytes)
	b.Add(1, 1, Blank(&Message{At: k.now, Device: true, Secure: true, Operation: 5, Peer: netip.MustParseAddrPort("[2001:db8::7]:161"), Raw: encoded(t, coap.Message{MessageID: 2})}, model.Core()))
	_, plain, _ := k.Of(1, 1, 0, 10)
	_, secure, _ := b.Of(1, 1, 0, 10)
	got := Capture("d", append(plain, secure...))
	if want, err := os.ReadFile("testdata/two.pcapng"); err != nil || !bytes.Equal(got, want) {
		t.Errorf("%x\nwant %x, %v", got, want, err)
	}
}

func TestCaptureKeepsTheOrderWithinAMoment(t *testing.T) {
	said := func(text string) Exchange {
		return Exchange{Peer: netip.MustParseAddrPort("192.0.2.7:6000"), Said: []Datagram{{Raw: []byte(text)}}}
	}
	got := Capture("d", []Exchange{said("newer"), said("older")})
	if bytes.Index(got, []byte("older")) > bytes.Index(got, []byte("newer")) {
		t.Errorf("%q", got)
	}
}
