package doctor

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"dormouse/node/transport/download"
)

const (
	// probeTimeout is the timeout for checking that one firmware download address is reachable. It is well
	// below StatusTimeout, the timeout for a node's status request, so that a cluster health check does not time
	// out.
	probeTimeout = time.Second
	// udpProbeTimeout is how long a UDP probe waits for a response or an ICMP error. A probe that
	// receives neither is not treated as failed.
	udpProbeTimeout = 100 * time.Millisecond
	// probeEvery is the minimum interval between probes of the download addresses, however often open
	// web pages request a diagnosis.
	probeEvery = 5 * time.Second
)

// DownloadProber checks that a node can reach the firmware download addresses that it gives to devices. Set its exported
// fields before the first call of Probe.
type DownloadProber struct {
	Addresses    *download.Addresses
	ListenErrors map[string]string // why a listener could not be opened, by URL scheme

	mu     sync.Mutex // guards the fields below, and is held during a probe
	at     time.Time
	result Downloads
}

// Probe returns the firmware download addresses that this node gives to devices, and whether
// the node itself can reach each address. The result is cached for probeEvery.
func (p *DownloadProber) Probe() Downloads {
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.at) < probeEvery {
		return p.result
	}
	d := p.downloadAddresses()
	var trying sync.WaitGroup
	for i, o := range d.Offers {
		if d.ShouldProbe(o) {
			trying.Go(func() {
				if err := probe(o.Scheme, o.Address); err != nil {
					d.Offers[i].ProbeError = RootCause(err)
				}
			})
		}
	}
	trying.Wait()
	p.at = time.Now()
	p.result = d
	return d
}

// downloadAddresses returns, for each URL scheme, the firmware download address that this node gives to devices, and the
// setting from which the address comes. It repeats the logic of download.Addresses.URL for the default case,
// in which no download server is configured for the device.
func (p *DownloadProber) downloadAddresses() Downloads {
	addresses := p.Addresses
	d := Downloads{LocalDevices: !slices.ContainsFunc(slices.Concat(addresses.Listeners["coap"], addresses.Listeners["coaps"]), isRemote)}
	for _, scheme := range []string{"coap", "coaps", "http", "https"} {
		o := Offer{Scheme: scheme, ListenError: p.ListenErrors[scheme]}
		listeners := addresses.Listeners[scheme]
		public := slices.IndexFunc(addresses.Public, func(base string) bool { return strings.HasPrefix(base, scheme+"://") })
		switch {
		case public >= 0:
			o.Address = strings.TrimPrefix(addresses.Public[public], scheme+"://")
			o.Setting = "firmware-url"
		case len(listeners) == 0 && o.ListenError == "":
			continue
		case len(listeners) == 0:
		case strings.HasPrefix(scheme, "http") && !isRemote(listeners[0]) && !d.LocalDevices:
			o.Address = listeners[0].String() // a loopback listener cannot be reached under a public name
			o.Setting = "firmware-" + scheme
		case addresses.PublicHost != "":
			o.Address = net.JoinHostPort(addresses.PublicHost, strconv.Itoa(int(listeners[0].Port())))
			o.Setting = "public-host"
		}
		d.Offers = append(d.Offers, o)
	}
	return d
}

func isRemote(listener netip.AddrPort) bool { return !listener.Addr().IsLoopback() }

// coapPing is an empty confirmable CoAP message (RFC 7252 section 4.3). A DTLS listener drops this
// message.
var coapPing = []byte{0x40, 0, 0, 0}

// probe checks that a download address is reachable by connecting to it. For the CoAP schemes, which
// use UDP, the probe fails only if the host name is unknown or the port is closed.
func probe(scheme, address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), probeTimeout)
	defer cancel()
	network := "tcp"
	if strings.HasPrefix(scheme, "coap") {
		network = "udp"
	}
	c, err := new(net.Dialer).DialContext(ctx, network, address)
	if err != nil {
		return err
	}
	defer c.Close()
	if network == "tcp" {
		return nil
	}
	err = c.SetDeadline(time.Now().Add(udpProbeTimeout))
	if err == nil {
		_, err = c.Write(coapPing)
		if err == nil {
			_, err = c.Read(make([]byte, 64))
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}

// RootCause returns the cause of a network error as text without any addresses, so that the same
// problem produces the same text on all nodes.
func RootCause(err error) string {
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		if dns.IsNotFound {
			return "no such host"
		}
		return "the host name could not be resolved"
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}
