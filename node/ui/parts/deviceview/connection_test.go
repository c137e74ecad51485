package deviceview

import (
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/webtest"
	"dormouse/node/ui/web/words"
)

func TestStatusSaysHowTheDeviceConnects(t *testing.T) {
	clock := words.Clock{Now: time.Unix(1e9, 0), Zone: time.UTC}
	for _, c := range []struct {
		connection     *platform.Connection
		want, unwanted string
	}{
		{nil, "Asleep", "Connects"},
		{&platform.Connection{Transport: platform.TransportUDP}, "Connects over UDP.", "handshake"},
		{&platform.Connection{Transport: platform.TransportTCP, Disconnected: platform.ConnectionClosed}, "TCP connection has closed", "Asleep"},
		{&platform.Connection{
			Transport: platform.TransportDTLS, ConnectionID: new(true), Handshakes: &platform.Handshakes{Full: 1, Resumed: 3, WakeUps: 9},
		}, "DTLS with Connection ID: 1 full and 3 resumed handshakes in the last 9 wake-ups.", "battery"},
		{&platform.Connection{
			Transport: platform.TransportDTLS, Handshakes: &platform.Handshakes{MostlyFull: true},
		}, `href="/ui/help/cellular#dtls-session-resumption"`, "connection open"},
		{&platform.Connection{
			Transport: platform.TransportTLS, Handshakes: &platform.Handshakes{MostlyFull: true},
		}, "Keeping the connection open", "resumption"},
	} {
		var page strings.Builder
		status := newDeviceStatus(&platform.Rhythm{State: "asleep", LastContact: platform.Stamp(clock.Now), Connection: c.connection}, clock)
		err := webtest.RenderPart(&page, "device-status", status)
		if text := page.String(); err != nil || !strings.Contains(text, c.want) || strings.Contains(text, c.unwanted) {
			t.Errorf("%s, %v\nwant %q, and not %q", text, err, c.want, c.unwanted)
		}
	}
}
