package cli

import (
	"fmt"
	"io"
	"net/http"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/view"
)

// disconnectionPhrases continue a sentence whose subject is a device that the server has no way to reach.
var disconnectionPhrases = map[platform.Disconnection]string{
	platform.ConnectionClosed: "is disconnected: its TCP connection has closed",
	platform.AddressTaken:     "is disconnected: another device has taken its address",
	platform.AddressDropped:   "is disconnected: its address was discarded when a backup was restored",
}

// fullHandshakeAdvice follows a statement that devices make full handshakes on most of their wake-ups.
const fullHandshakeAdvice = "Full handshakes drain batteries. A DTLS device avoids them by keeping its session while it " +
	"sleeps, with a Connection ID or session resumption (see docs/cellular.md), and a TLS device by staying connected."

// showConnection prints how a device connects. It prints nothing for a device that has never connected.
func (inv *invocation) showConnection(id ids.Object) error {
	var rhythm platform.Rhythm
	err := inv.ask(http.MethodGet, platform.DeviceAddress(id.String(), "rhythm"), nil, &rhythm)
	if err != nil && statusOf(err) != http.StatusNotFound {
		return err
	}
	if rhythm.Connection != nil {
		printConnection(inv.Out, rhythm.Connection)
	}
	return nil
}

func printConnection(out io.Writer, c *platform.Connection) {
	fmt.Fprintf(out, "transport: %q\n", view.DescribeTransport(c))
	if phrase := disconnectionPhrases[c.Disconnected]; phrase != "" {
		fmt.Fprintf(out, "connection: %q\n", "The device "+phrase+".")
	}
	if c.RoundTripMillis != 0 {
		fmt.Fprintf(out, "roundTrip: \"about %.1f s\"\n", float64(c.RoundTripMillis)/1000)
	}
	if c.Traffic != nil {
		printTraffic(out, "trafficThisMonth", c.Traffic.ThisMonth)
		printTraffic(out, "trafficLastMonth", c.Traffic.LastMonth)
	}
	h := c.Handshakes
	if h == nil {
		return
	}
	text := fmt.Sprintf("%d full and %d resumed in the last %s", h.Full, h.Resumed, human.Count(int64(h.WakeUps), "wake-up"))
	switch {
	case h.MostlyFull && c.Transport == platform.TransportTLS:
		text += ". Full handshakes drain batteries. Keeping the connection open would avoid them."
	case h.MostlyFull:
		text += ". " + fullHandshakeAdvice
	}
	fmt.Fprintf(out, "handshakes: %q\n", text)
}

// printFullHandshakes prints the overview's list of devices that make a full handshake on most of their wake-ups.
func (inv *invocation) printFullHandshakes(list api.FullHandshakes) error {
	if list.Count == 0 {
		return nil
	}
	rows := [][]string{{"DEVICE", "ID", "WAKE-UPS WITH A FULL HANDSHAKE"}}
	for _, d := range list.Devices {
		rows = append(rows, []string{shown(d.Name), d.ID, fmt.Sprintf("%d%%", d.Percent)})
	}
	if err := inv.printSection(rows); err != nil {
		return err
	}
	_, err := fmt.Fprintf(inv.Out, "Devices that make a full handshake on more than half of their wake-ups: %d\n%s\n",
		list.Count, fullHandshakeAdvice)
	return err
}
