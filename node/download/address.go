package download

import (
	"net"
	"net/netip"
	"net/url"
	"strconv"
	"strings"

	"dormouse/actors/firmware"
	"dormouse/actors/intake"
	"dormouse/codec/wire"
)

const pathPrefix = "/" + intake.DownloadSegment + "/"

// Addresses makes the URLs that devices are given. It is not changed once it is in use.
type Addresses struct {
	// Listeners are those of this node by scheme, in the order of their numbers.
	Listeners map[string][]netip.AddrPort
	// Public are bases such as coap://fw.example.com:5783. Each wins for its scheme.
	Public []string
	// PublicHost is how devices reach the cluster; "": unknown.
	PublicHost string
}

// URL implements firmware.Images. The host is the one that the device registered at, as far as
// that is known: it can reach that one, and Anjay finds the key for coaps by it. The port is
// always written, because Zephyr has a default of its own.
func (a *Addresses) URL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string {
	for _, base := range a.Public {
		if strings.HasPrefix(base, scheme+"://") {
			return base + pathPrefix + t.String()
		}
	}
	if len(a.Listeners[scheme]) == 0 {
		return ""
	}
	at := a.reached(scheme, path)
	host, port := a.PublicHost, strconv.Itoa(int(at.Port()))
	if server, err := url.Parse(serverURI); err == nil && server.Hostname() != "" {
		if host = server.Hostname(); server.Scheme == scheme && server.Port() != "" {
			port = server.Port()
		}
	}
	if host == "" {
		if at.Addr().IsUnspecified() {
			return ""
		}
		host = at.Addr().Unmap().WithZone("").String()
	}
	return scheme + "://" + net.JoinHostPort(host, port) + pathPrefix + t.String()
}

// reached is where a device that uses a path finds the listener of a scheme.
func (a *Addresses) reached(scheme string, path wire.ReturnPath) netip.AddrPort {
	list := a.Listeners[scheme]
	at := list[0]
	inUse := scheme == "coap" && !path.Secure() || scheme == "coaps" && path.Secure()
	if n := int(path.Listener % wire.MaxListeners); inUse && n < len(list) {
		at = list[n]
	}
	if path.Local.IsValid() && (inUse || at.Addr().IsUnspecified()) {
		return netip.AddrPortFrom(path.Local, at.Port())
	}
	return at
}
