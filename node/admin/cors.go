package admin

import (
	"mime"
	"net/http"
	"net/url"
	"strings"

	"dormouse/node/backend"
)

// Web pages of other origins may use the API (CORS), with a login that the page sends itself. No
// answer allows credentials. So a browser adds no remembered login to a request with a preflight,
// and hides from the page any answer to a request that had one. A request without a preflight may
// carry a remembered login, so it is refused if it changes something.
//
// A node that answers only to loopback names allows only pages of this machine. Otherwise a page
// from the internet could guess passwords through its visitor's browser.

// allowsOrigin reports whether a web page of that origin may use the API.
func (s *site) allowsOrigin(origin string) bool {
	if s.anyHost {
		return origin != ""
	}
	u, err := url.Parse(origin)
	return err == nil && u.Host != "" && isLoopbackName(u.Host)
}

// allowOrigin sets the headers that let a web page of that origin read the answer.
func (s *site) allowOrigin(w http.ResponseWriter, origin string) {
	h := w.Header()
	if s.anyHost {
		h.Set("Access-Control-Allow-Origin", "*")
	} else {
		h.Set("Access-Control-Allow-Origin", origin)
		h.Add("Vary", "Origin")
	}
	h.Set("Access-Control-Expose-Headers", "Location, Retry-After, "+ignoredHeader+", "+backend.MaxPageSizeHeader)
}

// answerPreflight answers a browser's question whether a page may send a request. It returns false
// if the request is no such question.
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

// isSimpleRequest reports whether a browser could send this POST for a page of another origin
// without a preflight: it has a form or a text, and none of the API's own headers.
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

// methodHeader turns a POST into a PUT, for clients and proxies that cannot send a PUT.
const methodHeader = "X-HTTP-METHOD"

// applyMethodOverride returns the request with the method that methodHeader names.
func applyMethodOverride(r *http.Request) (*http.Request, error) {
	method := r.Header.Get(methodHeader)
	if r.Method != http.MethodPost || method == "" || strings.EqualFold(method, http.MethodPost) {
		return r, nil
	}
	if !strings.EqualFold(method, http.MethodPut) {
		return r, backend.Refuse(backend.ErrBadRequest, "%s makes a POST a PUT, and not a %.20q.", methodHeader, method)
	}
	put := new(http.Request)
	*put = *r
	put.Method = http.MethodPut
	return put, nil
}
