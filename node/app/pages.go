package app

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"strconv"

	"dormouse/actors/client"
	"dormouse/node/core/admission"
	"dormouse/node/ui"
)

// pages returns a function that builds the web interface on top of the API handler. The interface's
// event streams end when ctx is done.
func (a *App) pages(ctx context.Context, exports *admission.Pool) func(http.Handler, func(*http.Request) netip.Addr) http.Handler {
	return func(api http.Handler, source func(*http.Request) netip.Addr) http.Handler {
		return ui.New(ctx, ui.Options{
			API: api, Access: a.access, Node: a.name(), Source: source, Devices: a.addressesFor, Logger: a.logger, Claims: a.claims, Exports: exports,
			MapTiles: a.config.MapTiles, MapAttribution: a.config.MapAttribution, LacksMail: a.config.Mail.Server == "",
			Preferences: a.preferences.Stored, SingleSignOn: a.newSingleSignOn(), PublicURL: a.config.PublicURL, AwaitSession: a.access.AwaitSession,
			Definitions: a.modelOf, NodeSettings: a.nodeSettings, AcceptsUnknown: func() bool { return a.env.Settings().AcceptUnknown },
		})
	}
}

// nodeSettings returns the node's default values for fields of the device configuration, by field name
// and in each field's unit.
func (a *App) nodeSettings() map[string]string {
	s := a.env.Settings()
	all := map[string]string{
		"lwm2mRequestTimeout":  strconv.FormatInt(s.RequestTimeout.Milliseconds(), 10),
		"registrationLifetime": strconv.Itoa(client.DefaultLifetime),
	}
	if s.AwakeTime >= 0 {
		all["awakeTimeRegistrationParameter"] = strconv.FormatInt(s.AwakeTime.Milliseconds(), 10)
	}
	return all
}

// addressesFor returns the LwM2M and bootstrap server URIs that the web interface tells users to
// configure on devices. host is the host name at which the user's browser reaches the node.
func (a *App) addressesFor(host string) ui.Addresses {
	return ui.Addresses{
		CoAP: a.addressOf("coap", host, a.CoAP), CoAPS: a.addressOf("coaps", host, a.CoAPS),
		Bootstrap: a.addressOf("coap", host, a.BootstrapCoAP), BootstrapS: a.addressOf("coaps", host, a.BootstrapCoAPS),
	}
}

// addressOf returns the URI of the first listener, or "" if there is no listener. The URI's host is
// --public-host if set, then the listener's own address if it is bound to one, and otherwise host.
func (a *App) addressOf(scheme, host string, listeners func() []netip.AddrPort) string {
	list := listeners()
	if len(list) == 0 {
		return ""
	}
	switch at := list[0].Addr(); {
	case a.config.PublicHost != "":
		host = a.config.PublicHost
	case !at.IsUnspecified():
		host = at.String()
	}
	return scheme + "://" + net.JoinHostPort(host, strconv.Itoa(int(list[0].Port())))
}
