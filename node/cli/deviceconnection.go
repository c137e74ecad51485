package cli

import (
	"fmt"
	"io"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/view"
)

// fullHandshakeAdvice follows a statement that devices make full handshakes on most of their wake-ups.
const fullHandshakeAdvice = "Full handshakes drain batteries. A DTLS device avoids them by keeping its session while it " +
	"sleeps, with a Connection ID or session resumption (see docs/cellular.md), and a TLS device by staying connected."

func printConnection(out io.Writer, c *platform.Connection) {
	fmt.Fprintf(out, "transport: %q\n", view.DescribeTransport(c))
	if phrase := view.DisconnectionPhrases[c.Disconnected]; phrase != "" {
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
	text := view.DescribeHandshakes(h)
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
	_, err := fmt.Fprintf(inv.Out, "%s\n%s\n", view.DescribeFullHandshakes(list.Count), fullHandshakeAdvice)
	return err
}
