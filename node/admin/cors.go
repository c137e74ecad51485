package admin

import (
	"mime"
	"net/http"
	"net/url"
	"strings"

	"dormouse/node/api"
)

// Web pages from other origins may use the API (CORS), with credentials that the page itself sends. No
// response sets Access-Control-Allow-Credentials. Therefore a browser does not add stored credentials
// to a request that needs a preflight, and hides from the page the response to any request that carried
// them. A request without a preflight may carry stored credentials, so it is rejected if it would
// change something.
//
// A node that responds only to loopback host names allows only pages from the same machine. Otherwise,
// a page on the internet could guess passwords through its visitor's browser.

// allowsOrigin reports whether a web page of that origin may use the API.
func (s *site) allowsOrigin(origin string) bool {
	if s.AnyHost {
		return origin != ""
	}
	u, err := url.Parse(origin)
	return err == nil && u.Host != "" && isLoopbackName(u.Host)
}

// allowOrigin sets the CORS headers that allow a web page from the given origin to read the response.
func (s *site) allowOrigin(w http.ResponseWriter, origin string) {
	h := w.Header()
	if s.AnyHost {
		h.Set("Access-Control-Allow-Origin", "*")
	} else {
		h.Set("Access-Control-Allow-Origin", origin)
		h.Add("Vary", "Origin")
	}
	h.Set("Access-Control-Expose-Headers", "ETag, Location, Retry-After, "+ignoredHeader+", "+api.MaxPageSizeHeader)
}

// answerPreflight responds to a CORS preflight request and returns true. If r is not a preflight
// request, it writes nothing and returns false.
func answerPreflight(w http.ResponseWriter, r *http.Request) bool {
	if r.Method != http.MethodOptions || r.Header.Get("Access-Control-Request-Method") == "" {
		return false
	}
	h := w.Header()
	h.Set("Access-Control-Allow-Methods", "GET, HEAD, POST, PUT, DELETE")
	if asked := r.Header.Get("Access-Control-Request-Headers"); asked != "" {
		h.Set("Access-Control-Allow-Headers", asked)
	}
	h.Set("Access-Control-Max-Age", "600")
	w.WriteHeader(http.StatusNoContent)
	return true
}

// isSimpleRequest reports whether r is a POST that a browser could send from another origin without a
// CORS preflight. That is the case if its body is a form or plain text, and it has none of the API's
// custom headers.
func isSimpleRequest(r *http.Request) bool {
	if r.Method != http.MethodPost {
		return false
	}
	for _, name := range []string{xbasicHeader, tenantHeader, methodHeader, "Idempotency-Key", "X-Cumulocity-Application-Key", "X-Requested-With"} {
		if r.Header.Get(name) != "" {
			return false
		}
	}
	switch kind, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); kind {
	case "", "application/x-www-form-urlencoded", "multipart/form-data", "text/plain":
		return true
	}
	return false
}

// methodHeader is the name of the HTTP header that turns a POST into a PUT, for clients and proxies
// that cannot send a PUT.
const methodHeader = "X-HTTP-METHOD"

// applyMethodOverride returns a copy of a POST request with the method PUT, if the X-HTTP-METHOD header
// asks for that. It returns an error if the header names a method other than PUT or POST, and returns
// all other requests unchanged.
func applyMethodOverride(r *http.Request) (*http.Request, error) {
	method := r.Header.Get(methodHeader)
	if r.Method != http.MethodPost || method == "" || strings.EqualFold(method, http.MethodPost) {
		return r, nil
	}
	if !strings.EqualFold(method, http.MethodPut) {
		return r, api.Refuse(api.ErrBadRequest, "The header %s cannot override the method with %.20q. The only supported override is from POST to PUT.", methodHeader, method)
	}
	put := new(http.Request)
	*put = *r
	put.Method = http.MethodPut
	return put, nil
}
