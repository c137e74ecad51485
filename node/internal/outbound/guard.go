package outbound

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"time"

	"dormouse/codec/decoder"
)

// connectTimeout limits the attempt at one address, and so leaves time for the host's next one.
const connectTimeout = 5 * time.Second

// Guard dials only public addresses and those in Targets. It checks the addresses of a host
// at each dial, because a name may resolve differently than when a user entered it.
type Guard struct {
	Targets decoder.Targets
	// Lookup resolves a host name or a literal address. If it is nil, the system's resolver does.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Dial connects to an allowed address. If it is nil, a net.Dialer does.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// TargetError says that a host is at an address that the Guard does not allow. Each service
// has a flag of its own for its Targets, and tells its users which.
type TargetError struct {
	Host string
	Addr netip.Addr
}

func (e *TargetError) Error() string { return DescribeTarget(e) + ", which is not a public address" }

// DescribeTarget says where the refused host is, as the start of a sentence.
func DescribeTarget(e *TargetError) string {
	if e.Host == e.Addr.String() {
		return "the address is " + e.Host
	}
	return e.Host + " is at " + e.Addr.String()
}

// DialContext tries the allowed addresses of a host in turn. If none connects, it returns the
// error of the last address: a *TargetError if that one is not allowed.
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
		dial = (&net.Dialer{Timeout: connectTimeout}).DialContext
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

// CheckURL refuses a URL whose host is a literal address that the guard would never dial, so
// that the user learns of it when entering the URL. It resolves no name.
func CheckURL(g *Guard, address string) error {
	u, err := url.Parse(address)
	if err != nil {
		return err
	}
	if addr, err := netip.ParseAddr(u.Hostname()); err == nil && !g.Targets.Allow(addr) {
		return &TargetError{addr.String(), addr}
	}
	return nil
}
