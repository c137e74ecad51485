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

// Addresses builds the firmware download URLs that are given to devices. It must not be modified after
// its first use.
type Addresses struct {
	// Listeners contains this node's listen addresses for each URL scheme, ordered by listener number.
	Listeners map[string][]netip.AddrPort
	// Public contains base URLs such as coap://fw.example.com:5783. A base URL overrides all other
	// addresses for its scheme.
	Public []string
	// PublicHost is the host name under which devices reach the cluster, or "" if it is unknown.
	PublicHost string
}

// URL returns the firmware download URL for the token t, or "" if no address is available for the scheme. It
// implements firmware.Images.
//
// Unless a public URL is configured for the scheme, the host is that of serverURI, at which the device
// registered, if that is known. The device can reach that host, and the Anjay client selects its key for
// coaps by host. The URL always contains a port, because Zephyr would otherwise use a default port of its
// own.
func (a *Addresses) URL(scheme string, path wire.ReturnPath, serverURI string, t firmware.Token) string {
	for _, base := range a.Public {
		if strings.HasPrefix(base, scheme+"://") {
			return base + pathPrefix + t.String()
		}
	}
	if len(a.Listeners[scheme]) == 0 {
		return ""
	}
	at := a.reachableListener(scheme, path)
	host := a.PublicHost
	port := strconv.Itoa(int(at.Port()))
	if server, err := url.Parse(serverURI); err == nil && server.Hostname() != "" {
		host = server.Hostname()
		if server.Scheme == scheme && server.Port() != "" {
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

// reachableListener returns the address of the download listener for a URL scheme, as a particular device can reach it.
// The argument path identifies the socket and the addresses through which that device communicates with the
// server.
func (a *Addresses) reachableListener(scheme string, path wire.ReturnPath) netip.AddrPort {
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
