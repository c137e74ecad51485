package oidc

import (
	"net/http"
)

// This file keeps names of the first release for the programs that use them.

// RoundTrip sends a request by Options.Transport.
//
// Deprecated: use the transport that you give to Options.
func (v *Verifier) RoundTrip(r *http.Request) (*http.Response, error) {
	if v.o.Transport == nil {
		return http.DefaultTransport.RoundTrip(r)
	}
	return v.o.Transport.RoundTrip(r)
}
