package decoders

import (
	"errors"
	"net/url"
	"regexp"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/core/outbound"
)

// maxAuthorization is the maximum length of a decoder's Authorization header, in bytes.
const maxAuthorization = 4 << 10

// authorizationForm matches a scheme and its credentials (RFC 9110 section 11.4).
var authorizationForm = regexp.MustCompile(`^[A-Za-z0-9._-]+ [ -~]+$`)

// authorizationAssociatedData returns the associated data for encrypting a decoder's Authorization header. The
// associated data binds the ciphertext to that decoder.
func authorizationAssociatedData(tenant, name string) []byte {
	return append(secretAssociatedData(tenant, name), "\x00authorization"...)
}

// changeAuthorization updates the HTTP Authorization header that is stored, encrypted, in a decoder's record.
// The argument given is the new header: an empty string removes the stored header, and nil keeps it. Keeping
// the header is an error if the decoder's URL now points to another server than oldURL, because the secret
// would then be sent to that server.
func (s *Service) changeAuthorization(r *record, oldURL string, associatedData []byte, given *string) error {
	if given == nil {
		if r.Authorization != nil && originOf(oldURL) != originOf(r.URL) {
			return rejectField("authorization", "must be specified again or removed, because the new URL points to a different server.")
		}
		return nil
	}
	header := strings.TrimSpace(*given)
	switch {
	case header == "":
		r.Authorization = nil
		return nil
	case len(header) > maxAuthorization || !authorizationForm.MatchString(header):
		return rejectField("authorization", "must be a scheme and credentials, in one line of at most %d ASCII characters, "+
			"such as \"Basic dXNlcjpwYXNzd29yZA==\" or \"Bearer TOKEN\".", maxAuthorization)
	case s.o.Env.Seal == nil:
		return errors.New("no seal key is available to encrypt the Authorization header")
	}
	r.Authorization = s.o.Env.Seal.Seal(nil, []byte(header), associatedData)
	return nil
}

// UnencryptedEffect is the code of the effect that a decoder's Authorization header travels unencrypted.
const UnencryptedEffect = "unencrypted-credentials"

// exposesAuthorization reports whether the decoder sends an Authorization header to another machine without TLS.
func (r *record) exposesAuthorization() bool {
	u, err := url.Parse(r.URL)
	return r.Authorization != nil && err == nil && u.Scheme != "https" && !outbound.IsLoopback(u.Hostname())
}

// exposure returns an effect if a change makes the decoder send its Authorization header to a server unencrypted.
func (r *record) exposure(old *record) []platform.Effect {
	isKnown := old.exposesAuthorization() && originOf(old.URL) == originOf(r.URL)
	if isKnown || !r.exposesAuthorization() {
		return nil
	}
	return []platform.Effect{{
		Code:    UnencryptedEffect,
		Message: "The decoder's Authorization header would cross the network unencrypted, because its URL does not begin with https://.",
	}}
}

// originOf returns the scheme, host and port of a URL.
func originOf(address string) string {
	u, err := url.Parse(address)
	if err != nil {
		return address
	}
	return strings.ToLower(u.Scheme + "://" + u.Host)
}
