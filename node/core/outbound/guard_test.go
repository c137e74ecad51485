package outbound

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/domain/decoder"
)

// The address is looked at when it is dialled: a name that leads elsewhere than before, or to
// several places, leads to none that is not allowed. Nothing is dialled here.
func TestGuard(t *testing.T) {
	errFake := errors.New("nobody dials")
	for _, c := range []struct {
		addresses, targets string
		dialled            []string
		why                string
	}{
		{"1.1.1.1", "", []string{"1.1.1.1:443"}, "nobody dials"},
		{"127.0.0.1", "", nil, "not a public address"},
		{"10.0.0.1 169.254.0.1 ::ffff:127.0.0.1 ::1", "", nil, "not a public address"},
		{"10.0.0.1 2606:4700::1111", "", []string{"[2606:4700::1111]:443"}, "nobody dials"},
		{"::ffff:10.0.0.1", "10.0.0.0/8", []string{"10.0.0.1:443"}, "nobody dials"},
		{"", "", nil, "does not resolve to any IP address"},
	} {
		var dialled []string
		g := Guard{
			Lookup: func(context.Context, string) (all []netip.Addr, err error) {
				for _, a := range strings.Fields(c.addresses) {
					all = append(all, netip.MustParseAddr(a))
				}
				return all, nil
			},
			Dial: func(_ context.Context, _, address string) (net.Conn, error) {
				dialled = append(dialled, address)
				return nil, errFake
			},
		}
		if c.targets != "" {
			g.Targets, _ = decoder.ParseTargets(c.targets)
		}
		_, err := g.DialContext(t.Context(), "tcp", "decoder.example.com:443")
		if err == nil || !strings.Contains(err.Error(), c.why) || !slices.Equal(dialled, c.dialled) {
			t.Errorf("%s with %q: dialled %q, %v; want %q, %s", c.addresses, c.targets, dialled, err, c.dialled, c.why)
		}
	}
}
