package decoders

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"dormouse/codec/decoder"
)

// Guard dials decoders where they may be. It looks at the addresses themselves at that
// time: a name may lead elsewhere than when somebody wrote it down.
type Guard struct {
	Targets decoder.Targets
	// Lookup finds the addresses of a host, which may be one; nil: the system's resolver.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Dial connects to one; nil: TCP.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// TargetError says that a host is at an address that Targets do not allow.
type TargetError struct {
	Host string
	Addr netip.Addr
}

func (e *TargetError) Error() string {
	at := "the address is " + e.Addr.String()
	if e.Host != e.Addr.String() {
		at = e.Host + " is at " + e.Addr.String()
	}
	return at + ", and decoders may not be there: the operator of the node allows it by --decoder-targets"
}

// DialContext is for http.Transport.
func (g *Guard) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	lookup, dial := g.Lookup, g.Dial
	if lookup == nil {
		lookup = func(ctx context.Context, host string) ([]netip.Addr, error) {
			return net.DefaultResolver.LookupNetIP(ctx, "ip", host)
		}
	}
	if dial == nil {
		dial = (&net.Dialer{Timeout: connectWithin}).DialContext
	}
	all, err := lookup(ctx, host)
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has no address", host)
	for _, addr := range all {
		addr = addr.Unmap()
		if !g.Targets.Allow(addr) {
			err = &TargetError{host, addr}
			continue
		}
		conn, failed := dial(ctx, network, net.JoinHostPort(addr.String(), port))
		if failed == nil {
			return conn, nil
		}
		err = failed
	}
	return nil, err
}

// checkHost refuses an address in numbers at once that would be refused at each call.
func (g *Guard) checkHost(address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	if addr, err := netip.ParseAddr(u.Hostname()); err == nil && !g.Targets.Allow(addr) {
		return &TargetError{addr.String(), addr}
	}
	return nil
}

// connectWithin leaves time for another address.
const connectWithin = 5 * time.Second

// client follows no redirection, and knows no proxy: the guard would see that one alone.
func (g *Guard) client() *http.Client {
	return &http.Client{
		Transport: &http.Transport{
			DialContext: g.DialContext, ForceAttemptHTTP2: true, DisableCompression: true, TLSHandshakeTimeout: 10 * time.Second,
			MaxIdleConns: maxCalls, MaxIdleConnsPerHost: decoderCalls, IdleConnTimeout: time.Minute, MaxResponseHeaderBytes: 16 << 10,
		},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}
