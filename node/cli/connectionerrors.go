package cli

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"syscall"

	"dormouse/node/client"
)

// unreachable wraps the error of a request that got no response from the node, adding the likely cause
// and remedy where they are known.
func (a *nodeAPI) unreachable(err error) error {
	if name, ok := errors.AsType[x509.HostnameError](err); ok {
		return fmt.Errorf("the TLS certificate of %s is not valid for this host name: connect with a name that the "+
			"certificate lists (%w)", a.base, name)
	}
	if _, ok := errors.AsType[x509.UnknownAuthorityError](err); ok {
		return fmt.Errorf("the TLS certificate of %s is not trusted: set %s to the certificate file of its CA or, "+
			"if the certificate is self-signed, to a copy of http.crt from the node's data directory", a.base, CAVariable)
	}
	switch {
	case errors.Is(err, http.ErrSchemeMismatch):
		return fmt.Errorf("the node does not use HTTPS at this address: use %s", a.withScheme("http"))
	case errors.Is(err, syscall.ECONNREFUSED):
		return fmt.Errorf("cannot reach the node: %w at %s: start the node, or specify its address with --api or %s",
			syscall.ECONNREFUSED, a.base, APIVariable)
	}
	return fmt.Errorf("the request to the node failed: %w", err)
}

// wantsTLS reports whether an error response came from a TLS listener that received a plain HTTP
// request. It recognizes the responses of Go's HTTP server and of nginx.
func (a *nodeAPI) wantsTLS(answer *client.Error) bool {
	return answer.Status == http.StatusBadRequest && !strings.HasPrefix(a.base, "https:") &&
		(strings.Contains(answer.Body, "request to an HTTPS server") || strings.Contains(answer.Body, "sent to HTTPS port"))
}

func (a *nodeAPI) withScheme(scheme string) string {
	_, rest, _ := strings.Cut(a.base, ":")
	return scheme + ":" + rest
}

// unauthorized returns an error that explains why the node may have responded with status 401,
// depending on whether a token or a password was used.
func (a *nodeAPI) unauthorized() error {
	if a.token != "" {
		return fmt.Errorf("the node rejected the token in %s: the token is wrong, has expired or was revoked", TokenVariable)
	}
	if a.second.session != "" {
		return fmt.Errorf("the session of %s has ended; give a command that runs for long a token in %s", shown(a.user), TokenVariable)
	}
	cause := "the user name or password is wrong, or the user is disabled"
	if password, _ := a.password(); password == "" {
		cause = fmt.Sprintf("neither a password (%s) nor a token (%s) is set", PasswordVariable, TokenVariable)
	}
	return fmt.Errorf("cannot log in as %s: %s", shown(a.user), cause)
}
