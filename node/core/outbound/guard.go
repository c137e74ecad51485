package outbound

import (
	"context"
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"time"

	"dormouse/internal/domain/decoder"
)

// connectTimeout limits the attempt to connect to one IP address, so that time remains to try the
// host's other addresses.
const connectTimeout = 5 * time.Second

// Guard is a dialer that connects only to public IP addresses and to the networks in Targets. It checks
// a host's addresses on every dial, because a name may resolve to different addresses than it did when
// the user entered it.
type Guard struct {
	Targets decoder.Targets
	// Lookup resolves a host name or a literal IP address. If it is nil, the system's resolver is used.
	Lookup func(ctx context.Context, host string) ([]netip.Addr, error)
	// Dial connects to an address that has passed the check. If it is nil, a net.Dialer is used.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// TargetError reports that a host resolves to an IP address that the Guard does not allow. The caller should
// add to the message which command-line flag would allow the address, because that flag differs between
// services.
type TargetError struct {
	Host string
	Addr netip.Addr
}

func (e *TargetError) Error() string { return DescribeTarget(e) + ", which is not a public address" }

// DescribeTarget returns the start of an error message that names the rejected host and its IP address,
// such as "db.example.com is at 10.0.0.5".
func DescribeTarget(e *TargetError) string {
	if e.Host == e.Addr.String() {
		return "the address is " + e.Host
	}
	return e.Host + " resolves to " + e.Addr.String()
}

// DialContext resolves the host in address, and tries to connect to each of its allowed IP addresses in
// turn. If no connection succeeds, it returns the error for the last address, which is a *TargetError
// if that address is not allowed.
func (g *Guard) DialContext(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	lookup := g.Lookup
	dial := g.Dial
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
	err = fmt.Errorf("%s does not resolve to any IP address", host)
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

// CheckURL returns a *TargetError if the URL's host is a literal IP address that the guard does not
// allow, so that the user finds out while entering the URL. It does not resolve host names.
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
