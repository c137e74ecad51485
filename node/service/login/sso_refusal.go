package login

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"dormouse/node/api"
)

// refuse logs a rejected sign-in, and returns an error of the given kind. The argument sentence is the
// error's message for the user, and detail appears only in the log.
func (s *SSO) refuse(kind error, sentence, detail string) error {
	if s.log.Allow() {
		s.o.Logger.Warn("rejected a single sign-on attempt", "reason", sentence, "detail", fmt.Sprintf("%.500s", detail))
	}
	return api.Refuse(kind, "%s", sentence)
}

const tellOperator = " Contact the operator of this server; the details are in the server's log."

func (s *SSO) refuseToken(detail string) error {
	return s.refuse(api.ErrForbidden, "The response of the identity provider cannot be verified."+tellOperator, detail)
}

// refuseForFailure returns the error to show to the user when a request to the identity provider has failed.
// The argument tried describes the request for the log.
func (s *SSO) refuseForFailure(tried string, err error) error {
	if refused, is := errors.AsType[*oauth2.RetrieveError](err); is && refused.ErrorCode != "" {
		return s.refuseForProvider(refused.ErrorCode, refused.ErrorDescription)
	}
	if _, is := errors.AsType[*oidc.IssuerMismatchError](err); is {
		return s.refuse(api.ErrForbidden, "The identity provider reports a different issuer than this server expects."+tellOperator, err.Error())
	}
	return s.refuse(api.ErrBusy, "The identity provider does not respond correctly. Try again in a moment. "+
		"Signing in with a password still works.", tried+": "+err.Error())
}

// providerErrors maps the identity provider's error codes to explanations for users. The codes are
// defined in RFC 6749 sections 4.1.2.1 and 5.2, and in OpenID Connect Core 1.0 section 3.1.2.6.
var providerErrors = map[string]string{
	"access_denied":           "The sign-in was cancelled, or the identity provider does not allow you to use this application.",
	"login_required":          "You must sign in at the identity provider first.",
	"interaction_required":    "You must sign in at the identity provider first.",
	"consent_required":        "The identity provider needs your consent, or its administrator's consent, for this application.",
	"invalid_grant":           "The identity provider no longer accepts this sign-in. Start the sign-in again.",
	"invalid_client":          "The identity provider does not accept the client ID or secret of this server." + tellOperator,
	"unauthorized_client":     "The identity provider does not allow this server to sign users in." + tellOperator,
	"invalid_scope":           "The identity provider does not support a scope that this server requests." + tellOperator,
	"server_error":            "The identity provider reported an internal error. Try again in a moment.",
	"temporarily_unavailable": "The identity provider is temporarily unavailable. Try again in a moment.",
}

// refuseForProvider returns the error for the user when the identity provider has responded with an
// error code. The message explains the code and quotes the provider's description.
func (s *SSO) refuseForProvider(code, description string) error {
	sentence := cmp.Or(providerErrors[code], "The identity provider rejected the sign-in."+tellOperator)
	description = cleanText(description)
	if description != "" {
		sentence += " The provider's message: “" + description + "”"
	}
	return s.refuse(api.ErrForbidden, sentence, "the error is "+code)
}
