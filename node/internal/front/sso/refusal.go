package sso

import (
	"cmp"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"golang.org/x/oauth2"

	"dormouse/node/backend"
)

// maxLogLines bounds the log lines in a minute, because anybody can cause one.
const maxLogLines = 30

// refusalLog counts the log lines of the current minute.
type refusalLog struct {
	mu    sync.Mutex
	since time.Time
	lines int
}

func (l *refusalLog) allow() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if time.Since(l.since) >= time.Minute {
		l.since, l.lines = time.Now(), 0
	}
	l.lines++
	return l.lines <= maxLogLines
}

// refuse returns an error with a sentence for the person. The log also gets the detail.
func (s *Service) refuse(kind error, sentence, detail string) error {
	if s.log.allow() {
		s.o.Logger.Warn("a single sign-on is refused", "reason", sentence, "detail", fmt.Sprintf("%.500s", detail))
	}
	return backend.Refuse(kind, "%s", sentence)
}

const tellOperator = " Tell the operator of this server, whose log has the details."

func (s *Service) refuseToken(detail string) error {
	return s.refuse(backend.ErrForbidden, "The provider's answer cannot be verified."+tellOperator, detail)
}

// refuseForFailure explains a request to the provider that failed.
func (s *Service) refuseForFailure(tried string, err error) error {
	if refused, is := errors.AsType[*oauth2.RetrieveError](err); is && refused.ErrorCode != "" {
		return s.refuseForProvider(refused.ErrorCode, refused.ErrorDescription)
	}
	if _, is := errors.AsType[*oidc.IssuerMismatchError](err); is {
		return s.refuse(backend.ErrForbidden, "The provider has another name than this server expects."+tellOperator, err.Error())
	}
	return s.refuse(backend.ErrBusy, "The provider of single sign-on does not answer as it should. Try again in a moment. Signing in with a password still works.", tried+": "+err.Error())
}

// providerErrors explains the error codes of RFC 6749 sections 4.1.2.1 and 5.2, and of OpenID Connect
// Core 1.0 section 3.1.2.6.
var providerErrors = map[string]string{
	"access_denied":           "The sign-in was cancelled, or the provider does not let you use this application.",
	"login_required":          "The provider wants you to sign in there first.",
	"interaction_required":    "The provider wants you to sign in there first.",
	"consent_required":        "The provider needs your consent, or that of its admin, for this application.",
	"invalid_grant":           "The provider no longer accepts this sign-in. Start it again.",
	"invalid_client":          "The provider does not accept the client ID or secret of this server." + tellOperator,
	"unauthorized_client":     "The provider does not allow this server to sign people in." + tellOperator,
	"invalid_scope":           "The provider does not know a scope that this server asks for." + tellOperator,
	"server_error":            "The provider has a fault of its own. Try again in a moment.",
	"temporarily_unavailable": "The provider is not available now. Try again in a moment.",
}

// refuseForProvider explains an error code of the provider, and quotes its own words.
func (s *Service) refuseForProvider(code, description string) error {
	sentence := cmp.Or(providerErrors[code], "The provider refused the sign-in."+tellOperator)
	if description = cleanText(description); description != "" {
		sentence += " It says: “" + description + "”"
	}
	return s.refuse(backend.ErrForbidden, sentence, "the error is "+code)
}
