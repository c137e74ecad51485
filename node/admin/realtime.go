package admin

import (
	"context"
	"encoding/base64"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/streams"
	"dormouse/node/service/login"
)

var bayeuxSchema = schemaFromJSON("BayeuxMessages", `{"type": "array", "items": {"type": "object", "required": ["channel"], "additionalProperties": true, "properties": {
	"channel": {"type": "string"}, "clientId": {"type": "string"}, "successful": {"type": "boolean"}, "error": {"type": "string"}}}}`)

// RealtimeRoutes returns the routes of Cumulocity's realtime notification API, which uses the Bayeux
// protocol.
func RealtimeRoutes(service *streams.Realtime) RouteSet {
	return RouteSet{func(s *site) []route {
		return inArea("notification", slices.Concat(
			bayeux{s, service, false}.routes(streams.RealtimePath, "Realtime", "realtime notifications"),
			bayeux{s, service, true}.routes(streams.AgentPath, "Agent", "notifying agents of new operations"),
			bayeux{s, service, false}.routes(streams.OlderRealtimePath, "OlderRealtime", "realtime notifications to older clients")))
	}}
}

// bayeux holds the HTTP handlers for one path of the realtime API, which uses the Bayeux protocol.
type bayeux struct {
	site    *site
	service *streams.Realtime
	agent   bool
}

func (b bayeux) routes(path, name, purpose string) []route {
	post := route{id: "post" + name + "Messages", method: "POST", path: path, serve: authenticated(b.post), scope: denied, limit: unlimited, quotaFree: true,
		summary: "Exchange Bayeux messages for " + purpose + ", by long-polling", body: bayeuxSchema, answer: bayeuxSchema,
		example: `[{"channel":"/meta/handshake","version":"1.0","supportedConnectionTypes":["long-polling"]}]`}
	byType := post // CometD appends the message type, or just a slash, to the path
	byType.id = post.id + "ByType"
	byType.path = path + "/{messageType...}"
	return []route{post, byType, {id: "open" + name + "Socket", method: "GET", path: path, limit: unlimited, status: http.StatusSwitchingProtocols,
		serve: publicRaw(b.site.selfAnswering("notification", b.openSocket)), scope: denied,
		summary: "Open a WebSocket for " + purpose + "; the client authenticates in the Bayeux handshake"}}
}

// publicRaw marks a handler as reachable without API authentication. The handler writes its own
// response and must check credentials itself.
func publicRaw(h http.Handler) guarded { return guarded{raw: h, open: true} }

// post handles a batch of Bayeux messages that a client sends over the long-polling transport.
func (b bayeux) post(w http.ResponseWriter, r *http.Request) (answer, error) {
	switch r.PathValue("messageType") {
	case "", "handshake", "connect", "subscribe", "unsubscribe", "disconnect":
	default:
		return answer{}, api.ErrNotFound
	}
	g, err := grantOf(b.service.Hub(), r)
	if err != nil {
		return answer{}, err
	}
	control := http.NewResponseController(w)
	text, err := b.service.Answer(r.Context(), g, b.agent, func() ([]byte, error) {
		defer streams.Interrupt(b.service.Hub().Running(), control.SetReadDeadline)()
		return readBody(w, r)
	})
	_ = control.SetWriteDeadline(time.Now().Add(streams.WriteTimeout)) // if this fails, the server's own deadline applies
	return answer{status: http.StatusOK, form: "application/json;charset=UTF-8", body: text}, err
}

func (b bayeux) openSocket(w http.ResponseWriter, r *http.Request) error {
	if err := b.site.checkSocketOrigin(r); err != nil {
		return err
	}
	return b.service.ServeSocket(w, r, streams.RealtimePeer{Agent: b.agent, Source: b.site.source(r),
		Login: func(ctx context.Context, c streams.RealtimeCredentials) (streams.Grant, error) {
			return b.login(ctx, r, c)
		}})
}

// isFromOtherOrigin reports whether a browser sent the WebSocket request on behalf of a page from
// another origin.
func isFromOtherOrigin(r *http.Request) bool {
	change := *r
	change.Method = http.MethodPost // the check would accept any GET
	return http.NewCrossOriginProtection().Check(&change) != nil
}

// checkSocketOrigin rejects a WebSocket request from a web page whose origin may not use the API. The
// server has to check this because browsers do not apply CORS to WebSockets.
func (s *site) checkSocketOrigin(r *http.Request) error {
	if isFromOtherOrigin(r) && !s.allowsOrigin(r.Header.Get("Origin")) {
		return api.Refuse(api.ErrForbidden, "The request was rejected because it comes from a web page of another origin that is not allowed to use this API.")
	}
	return nil
}

// login authenticates a WebSocket client with the credentials from its Bayeux handshake, as site.login
// does for an HTTP request.
func (b bayeux) login(ctx context.Context, r *http.Request, c streams.RealtimeCredentials) (streams.Grant, error) {
	authorization, err := socketAuthorization(r, c)
	if err != nil {
		return streams.Grant{}, err
	}
	by, err := b.site.Access.Login(ctx, access.Request{Authorization: authorization, Tenant: r.Header.Get(tenantHeader), Source: b.site.source(r)})
	if err == nil {
		err = b.site.Access.Admit(&by)
	}
	if err != nil {
		return streams.Grant{}, err
	}
	return b.service.Hub().NewGrant(&by, authorization)
}

// socketAuthorization converts a WebSocket client's credentials into the equivalent value of an Authorization
// header. A token from the Bayeux handshake is accepted from any origin. Credentials that a browser attaches
// automatically are accepted only from the node's own web pages, to prevent cross-site requests. A session
// cookie also needs its XSRF token.
func socketAuthorization(r *http.Request, c streams.RealtimeCredentials) (string, error) {
	header := r.Header.Get("Authorization")
	session := login.SessionOf(r)
	switch plain, err := base64.StdEncoding.DecodeString(c.Token); {
	case err == nil && strings.Contains(string(plain), ":"):
		return "Basic " + c.Token, nil
	case c.Token != "":
		return "Bearer " + c.Token, nil
	case isFromOtherOrigin(r):
	case header != "":
		return header, nil
	case session != "" && login.Proves(session, c.XSRFToken):
		return login.Authorization(session), nil
	}
	return "", streams.ErrNoCredentials
}
