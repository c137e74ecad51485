package web

import (
	"context"
	"log/slog"
	"net/http"
	"net/netip"
	"strings"
	"time"

	"dormouse/codec/model"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/preferences"
	"dormouse/node/core/admission"
	"dormouse/node/core/claims"
	"dormouse/node/service/login"
	"dormouse/node/ui/web/manual"
)

// Root is the path prefix of all pages.
const Root = "/ui/"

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
	// Preferences reads a user's stored preferences. If it is nil, pages use the defaults.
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
	// Exports has the slots for streamed files, which the pages share with the API. If it is nil, the pages have their own.
	Exports *admission.Pool
	Now     func() time.Time
	Logger  *slog.Logger
}

// Addresses holds the URIs at which devices reach the node. A field is "" if the node does not
// listen there.
type Addresses struct{ CoAP, CoAPS, Bootstrap, BootstrapS string }

// PageTimeout limits how long a page may take to load its data.
const PageTimeout = 10 * time.Second

// Site serves the pages.
type Site struct {
	Options
	Catalog  *Catalog
	mux      pageRouter
	streams  *admission.Pool // limits the open event streams
	lifetime context.Context // all event streams end when this context ends
}

// pageRouter finds the page for a URL. One ServeMux cannot hold both devices/import/{operation} and
// devices/{id}/alarms, because both patterns match devices/import/alarms. Paths that begin with ImportPrefix
// therefore have a separate ServeMux.
type pageRouter struct {
	*http.ServeMux
	imports *http.ServeMux
}

// ImportPrefix is the common prefix of the patterns of the pages that show the result of an import.
const ImportPrefix = "devices/import/"

func (m pageRouter) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if strings.HasPrefix(r.URL.Path, Root+ImportPrefix) {
		m.imports.ServeHTTP(w, r)
		return
	}
	m.ServeMux.ServeHTTP(w, r)
}

// NewHandler returns the handler that serves the pages of a catalog. Their event streams end when ctx
// ends.
func NewHandler(ctx context.Context, o Options, c *Catalog) http.Handler {
	if o.Now == nil {
		o.Now = time.Now
	}
	if o.Definitions == nil {
		o.Definitions = func(string) *model.Registry { return model.Core() }
	}
	if o.Logger == nil {
		o.Logger = slog.New(slog.DiscardHandler)
	}
	if o.Exports == nil {
		o.Exports = admission.NewExports()
	}
	if o.Claims == nil {
		o.Claims = claims.New(nil)
	}
	s := &Site{
		Options: o, Catalog: c, mux: pageRouter{http.NewServeMux(), http.NewServeMux()},
		streams: admission.New(admission.Limits{Noun: "pages with live updates", Share: maxStreams}), lifetime: ctx,
	}
	for pattern, p := range c.Pages {
		if strings.HasPrefix(pattern, ImportPrefix) {
			s.mux.imports.Handle(Root+pattern, s.pageHandler(p))
			continue
		}
		s.mux.Handle(Root+pattern, s.pageHandler(p))
	}
	s.mux.Handle(Root, s.pageHandler(Page{Show: ShowNotFound, InScope: true}))
	s.mux.HandleFunc(AssetRoot, ServeAsset)
	s.mux.HandleFunc(manual.ImageRoot, manual.ServeImage)
	s.mux.HandleFunc("GET "+Root+"events", s.serveStream)
	s.mux.Handle("GET "+groupChoicesPath, s.pageHandler(Page{Send: sendGroupChoices, InScope: true}))
	s.mux.Handle("GET "+seriesChoicesPath, s.pageHandler(Page{Send: sendSeriesChoices, InScope: true}))
	s.mux.Handle("GET "+selectionPath, s.pageHandler(Page{Send: sendSelection, InScope: true}))
	s.mux.Handle("GET "+termChoicesPath, s.pageHandler(Page{Send: sendTermChoices, InScope: true}))
	s.mountSignIn()
	return withSecurityHeaders(s.recordingPosts(s.mux))
}

// contentSecurityPolicy lets the browser load only the node's own files. It forbids inline scripts
// and styles.
const contentSecurityPolicy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'self'; frame-ancestors 'none'"

func withSecurityHeaders(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("Content-Security-Policy", contentSecurityPolicy)
		h.Set("Referrer-Policy", "same-origin")
		next.ServeHTTP(w, r)
	})
}
