package doctor

import (
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
)

// Downloads describes the protocols and addresses through which a node lets devices download firmware.
type Downloads struct {
	// LocalDevices is true if all LwM2M listeners are bound to loopback addresses, which means that the
	// devices run on the same machine.
	LocalDevices bool    `json:"localDevices,omitempty"`
	Offers       []Offer `json:"offers,omitempty"`
}

// Offer describes how a node serves firmware downloads to devices over one URL scheme.
type Offer struct {
	Scheme string `json:"scheme"`
	// Address is the host and port used in download URLs. It is empty if each device is given the
	// address at which it contacted the server.
	Address string `json:"address,omitempty"`
	// Setting is the name of the flag from which Address is taken.
	Setting string `json:"setting,omitempty"`
	// ListenError is the reason why the node could not open its listener, or empty.
	ListenError string `json:"listenError,omitempty"`
	// ProbeError is the reason why the node could not reach Address, or empty.
	ProbeError string `json:"probeError,omitempty"`
}

// ShouldProbe reports whether the diagnosis should try to connect to a firmware download address to verify
// it. It returns false if o has no fixed address, or if the host is obviously unreachable for devices.
func (d Downloads) ShouldProbe(o Offer) bool { return o.Address != "" && d.unusableHost(o) == "" }

// unusableHost explains why devices cannot reach a firmware download address whose host is a wildcard or
// loopback address. It returns "" if the host may be reachable.
func (d Downloads) unusableHost(o Offer) string {
	host, _, _ := net.SplitHostPort(o.Address)
	ip, _ := netip.ParseAddr(host) // a host name parses as the zero address, which matches neither case
	switch {
	case ip.Unmap().IsUnspecified():
		return "a wildcard address"
	case !d.LocalDevices && (ip.IsLoopback() || strings.EqualFold(strings.TrimSuffix(host, "."), "localhost")):
		return "a loopback address"
	}
	return ""
}

// checkDownloads reports nodes whose firmware downloads are missing or unreachable. It returns the
// summary to show if there are no findings.
func (e *exam) checkDownloads() string {
	var offered []string
	tried := true
	for _, n := range e.reported {
		d := n.Report.Downloads
		if len(d.Offers) == 0 {
			e.add(warning, "no_downloads", "{Nodes} {does} not offer firmware downloads, so only devices that support push delivery can be updated.",
				"Restart {it} with --coap, --coaps or --firmware-http, or specify a download address with --firmware-url.", n.Name)
		}
		for _, o := range d.Offers {
			e.checkOffer(n.Name, d, o)
			tried = tried && o.Address != ""
			if !slices.Contains(offered, o.Scheme) {
				offered = append(offered, o.Scheme)
			}
		}
	}
	if !tried {
		return "Firmware is offered over " + list(offered) + ". Firewalls and NAT between the devices and the nodes were not tested."
	}
	return "Firmware is offered over " + list(offered) + ", at addresses that the nodes themselves can reach."
}

func (e *exam) checkOffer(node string, d Downloads, o Offer) {
	host, _, _ := net.SplitHostPort(o.Address)
	cure := "Restart {it} with --" + o.Setting + " set to an address that devices can reach."
	switch kind := d.unusableHost(o); {
	case o.ListenError != "":
		e.add(warning, "download_port", fmt.Sprintf("{Nodes} could not open the port for firmware downloads over %s (%s).", o.Scheme, o.ListenError),
			fmt.Sprintf("Free the port and restart {it}, or choose another port with --firmware-%s ADDR. To disable these downloads, use --firmware-%[1]s off.", o.Scheme), node)
	case kind != "":
		e.add(fault, "download_address", fmt.Sprintf("{Nodes} offer{s} firmware downloads at %s, as set by --%s. That is %s, which devices cannot reach.", host, o.Setting, kind), cure, node)
	case o.ProbeError != "":
		e.add(warning, "download_unreachable", fmt.Sprintf("{Nodes} offer{s} firmware downloads at %s://%s, but cannot reach that address (%s).", o.Scheme, o.Address, o.ProbeError),
			"Check the address's DNS name, and open or forward its port. If the address is wrong, restart {it} with another --"+o.Setting+
				". If the address is meant to be reachable only by devices, ignore this warning.", node)
	}
}
