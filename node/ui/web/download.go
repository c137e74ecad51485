package web

import (
	"bytes"
	"maps"
	"net/http"
	"net/url"

	"dormouse/codec/platform"
)

// Export returns the Page.Send for a file of any size that a page writes itself. The file waits for one of the slots
// that limit a node's exports.
func Export(send func(*Visit, http.ResponseWriter) error) func(*Visit, http.ResponseWriter) error {
	return func(v *Visit, w http.ResponseWriter) error {
		release, err := v.Site.Exports.Admit(w, v.Request, v.User.Tenant)
		if err != nil {
			return err
		}
		defer release()
		return send(v, w)
	}
}

// SendExport streams a file from the API to the browser. It returns the API's rejection, so that a page can show it. If
// the export fails midway, the API aborts the browser's connection, so that the browser reports a failed download.
func (v *Visit) SendExport(w http.ResponseWriter, path string, query url.Values) error {
	r := v.Clone(v.Context())
	r.URL.Path = path
	r.URL.RawPath = ""
	r.URL.RawQuery = query.Encode()
	r.Header.Del("Accept")
	r.Header.Del("Accept-Encoding") // a rejection must be readable
	response := &exportResponse{browser: w, header: http.Header{}}
	v.Site.API.ServeHTTP(response, r)
	return response.finish()
}

// exportResponse is the http.ResponseWriter for the API's export. It passes a successful response on to the browser,
// and keeps any other response.
type exportResponse struct {
	browser http.ResponseWriter
	header  http.Header
	status  int // 0 until the API has chosen it
	fault   bytes.Buffer
}

func (e *exportResponse) Header() http.Header { return e.header }

func (e *exportResponse) WriteHeader(status int) {
	if e.status != 0 {
		return
	}
	e.status = status
	if status == http.StatusOK {
		maps.Copy(e.browser.Header(), e.header)
	}
}

func (e *exportResponse) Write(b []byte) (int, error) {
	e.WriteHeader(http.StatusOK)
	if e.status != http.StatusOK {
		return e.fault.Write(b)
	}
	return e.browser.Write(b)
}

// Unwrap lets an http.ResponseController flush the browser's connection, and set its deadlines.
func (e *exportResponse) Unwrap() http.ResponseWriter { return e.browser }

// finish returns the API's rejection, or nil if the export has succeeded.
func (e *exportResponse) finish() error {
	e.WriteHeader(http.StatusOK)
	if e.status == http.StatusOK {
		return nil
	}
	fault, err := platform.ParseFault(e.fault.Bytes())
	if err != nil {
		fault.Message = http.StatusText(e.status)
	}
	return &Error{Status: e.status, Kind: fault.Error, Message: fault.Message}
}
