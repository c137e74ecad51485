package app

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

	"dormouse/node/internal/upkeep/doctor"
)

const (
	// probeWithin bounds a try of an address for downloads. It is well below askProcess.
	probeWithin = time.Second
	// probeUDPWithin is how long a probe waits for an answer or an ICMP error. Silence proves nothing.
	probeUDPWithin = 100 * time.Millisecond
	// probeEvery keeps open pages from trying the addresses more often.
	probeEvery = 5 * time.Second
)

// probes is the last try of the addresses for downloads.
type probes struct {
	mu     sync.Mutex // guards what follows; it is held during a try
	at     time.Time
	result doctor.Downloads
}

// probeDownloads returns where this node sends devices, and whether it can reach those addresses itself.
func (a *App) probeDownloads() doctor.Downloads {
	p := &a.downloads.probes
	p.mu.Lock()
	defer p.mu.Unlock()
	if time.Since(p.at) < probeEvery {
		return p.result
	}
	d := a.offers()
	var trying sync.WaitGroup
	for i, o := range d.Offers {
		if d.ShouldProbe(o) {
			trying.Go(func() {
				if err := probe(o.Scheme, o.Address); err != nil {
					d.Offers[i].ProbeError = rootCause(err)
				}
			})
		}
	}
	trying.Wait()
	p.at, p.result = time.Now(), d
	return d
}

// offers follows download.Addresses.URL for a device that names no server of its own.
func (a *App) offers() doctor.Downloads {
	addresses := &a.downloads.Addresses
	d := doctor.Downloads{LocalDevices: !slices.ContainsFunc(slices.Concat(a.CoAP(), a.CoAPS()), isRemote)}
	for _, scheme := range []string{"coap", "coaps", "http", "https"} {
		o := doctor.Offer{Scheme: scheme, ListenError: a.downloads.listenErrors[scheme]}
		listeners := addresses.Listeners[scheme]
		public := slices.IndexFunc(addresses.Public, func(base string) bool { return strings.HasPrefix(base, scheme+"://") })
		switch {
		case public >= 0:
			o.Address, o.Setting = strings.TrimPrefix(addresses.Public[public], scheme+"://"), "firmware-url"
		case len(listeners) == 0 && o.ListenError == "":
			continue
		case len(listeners) == 0:
		case strings.HasPrefix(scheme, "http") && !isRemote(listeners[0]) && !d.LocalDevices:
			o.Address, o.Setting = listeners[0].String(), "firmware-"+scheme // no public name leads there
		case addresses.PublicHost != "":
			o.Address, o.Setting = net.JoinHostPort(addresses.PublicHost, strconv.Itoa(int(listeners[0].Port()))), "public-host"
		}
		d.Offers = append(d.Offers, o)
	}
	return d
}

func isRemote(listener netip.AddrPort) bool { return !listener.Addr().IsLoopback() }

// coapPing is an empty confirmable message (RFC 7252 section 4.3). A DTLS listener drops it.
var coapPing = []byte{0x40, 0, 0, 0}

// probe connects to an address. Over UDP it fails only for an unknown name, or a closed port.
func probe(scheme, address string) error {
	ctx, cancel := context.WithTimeout(context.Background(), probeWithin)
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
	if err = c.SetDeadline(time.Now().Add(probeUDPWithin)); err == nil {
		if _, err = c.Write(coapPing); err == nil {
			_, err = c.Read(make([]byte, 64))
		}
	}
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return nil
	}
	return err
}

// rootCause words an error of the network without addresses, so that it is the same at all nodes.
func rootCause(err error) string {
	if dns, ok := errors.AsType[*net.DNSError](err); ok {
		if dns.IsNotFound {
			return "no such host"
		}
		return "its name could not be looked up"
	}
	for errors.Unwrap(err) != nil {
		err = errors.Unwrap(err)
	}
	return err.Error()
}
