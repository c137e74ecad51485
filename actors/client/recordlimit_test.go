package client

import (
	"strings"
	"testing"

	"dormouse/codec/coap"
	"dormouse/internal/domain/provision"
)

// The session drops what is too long, so a bootstrap that ends has kept to the limit.
func TestBootstrapKeepsToTheRecordLimit(t *testing.T) {
	w := newWorld(t)
	serial := w.announce(provision.Device{
		Mode: provision.PSK, PSKID: strings.Repeat("i", 60), PSKKey: provision.NewKey([]byte("key")), ServerURI: "coaps://h",
		BootstrapMode: provision.PSK, BootstrapPSKID: "id", BootstrapPSKKey: provision.NewKey([]byte("key")),
	})
	w.recordLimit = 64
	if err := w.shakes("id", serial); err != nil {
		t.Fatal(err)
	}
	w.crash()
	if asked := w.asks("bs", "ep="+testName); strings.Count(asked, "3 0/1") < 3 || !strings.HasSuffix(asked, "2 bs") {
		t.Errorf("asked %s", asked)
	}
	if asked := w.asks("bs", "pct="+strings.Repeat("x", 100)); asked != "4.00" {
		t.Errorf("a refusal with a long text: %q", asked)
	}
	pack := &coap.Message{Code: coap.GET, MessageID: 99}
	pack.AddPath("bspack")
	w.asked = nil
	if w.says(pack); strings.Join(w.asked, "") != "2.05" {
		t.Errorf("a pack: %q", w.asked)
	}
}
