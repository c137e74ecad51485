package ui

import (
	"context"
	"log/slog"
	"maps"
	"net/http"
	"net/netip"
	"slices"
	"time"

	"dormouse/codec/model"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/core/claims"
	"dormouse/node/service/login"
	"dormouse/node/ui/web"
)

// Root is the path prefix of all pages.
const Root = web.Root

// Options holds what the pages need from the node. Now, Logger and the fields whose comment explains an empty value are
// optional.
type Options struct {
	// API serves the API requests that pages make. It identifies the user with api.Caller.
	API http.Handler
	// Access signs users in.
	Access api.Access
	// Node is the name of this node.
	Node string
	// Source returns the IP address that a request comes from.
	Source func(*http.Request) netip.Addr
	// Devices returns the addresses to configure in devices, given the host name by which the
	// browser reaches the node.
	Devices func(host string) Addresses
	// NodeSettings returns the node's defaults for the fields of a device configuration, by field name.
	NodeSettings func() map[string]string
	// Definitions returns the object definitions of a tenant, which provide the names and data types of
	// settings. If it is nil, the built-in definitions are used.
	Definitions func(tenant string) *model.Registry
	// AcceptsUnknown reports whether a device that nobody has added may register.
	AcceptsUnknown func() bool
	// MapTiles is the URL template of a tile server for maps, or "" if there is no tile server.
	// MapAttribution is the attribution that maps show for those tiles, as plain text.
	MapTiles, MapAttribution string
	// Preferences reads a user's stored preferences. If it is nil, preferences are kept in a cookie.
	Preferences func(*access.Principal) (preferences.Preferences, error)
	// SingleSignOn is nil if people sign in only with passwords.
	SingleSignOn *login.SSO
	// PublicURL is the URL at which browsers reach the pages. If it is "", the URL is derived from each
	// request.
	PublicURL string
	// AwaitSession waits briefly until a newly created session has been replicated to this node. It may be
	// nil.
	AwaitSession func(context.Context, access.Secret)
	// LacksMail is true if the node has no mail server.
	LacksMail bool
	// Claims recognizes repeated submissions of forms. If it is nil, they are recognized only on this node.
	Claims *claims.Service
	Now    func() time.Time
	Logger *slog.Logger
}

// Addresses holds the URIs at which devices reach the node. A field is "" if the node does not
// listen there.
type Addresses struct{ CoAP, CoAPS, Bootstrap, BootstrapS string }

// New returns the handler of all pages. Their event streams end when ctx ends.
func New(ctx context.Context, o Options) http.Handler {
	return web.NewHandler(ctx, web.Options{
		API:            o.API,
		Access:         o.Access,
		Node:           o.Node,
		Source:         o.Source,
		Devices:        func(host string) web.Addresses { return web.Addresses(o.Devices(host)) },
		NodeSettings:   o.NodeSettings,
		Definitions:    o.Definitions,
		AcceptsUnknown: o.AcceptsUnknown,
		MapTiles:       o.MapTiles,
		MapAttribution: o.MapAttribution,
		Preferences:    o.Preferences,
		SingleSignOn:   o.SingleSignOn,
		PublicURL:      o.PublicURL,
		AwaitSession:   o.AwaitSession,
		LacksMail:      o.LacksMail,
		Claims:         o.Claims,
		Now:            o.Now,
		Logger:         o.Logger,
	}, allPages())
}

// Patterns returns the patterns of all pages below Root, in the syntax of http.ServeMux.
func Patterns() []string { return slices.Sorted(maps.Keys(allPages().Pages)) }

// Forms returns the actions of the pages that accept forms, by the patterns of these pages.
func Forms() map[string][]string {
	forms := map[string][]string{}
	for pattern, page := range allPages().Pages {
		if len(page.Actions) > 0 {
			forms[pattern] = slices.Sorted(maps.Keys(page.Actions))
		}
	}
	return forms
}
