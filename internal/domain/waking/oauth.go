package waking

import (
	"strings"
	"unicode"

	"dormouse/codec/platform"
)

// ClientSecret is the name of the secret that belongs to OAuth.ClientID.
const ClientSecret = "client_secret"

const maxOAuthField = 2000 // bytes

// OAuth says how to get the access token of a call with the client credentials grant (RFC 6749, section 4.4). It is zero
// for a webhook that needs no token.
type OAuth struct {
	TokenURL string `json:"tokenUrl,omitempty"`
	ClientID string `json:"clientId,omitempty"`
	Scope    string `json:"scope,omitempty"` // separated by spaces
	Audience string `json:"audience,omitempty"`
}

// CheckWith returns a *FieldError unless the settings are zero, or are complete and suit the template.
func (o OAuth) CheckWith(t *Template) error {
	switch {
	case o == OAuth{}:
		return nil
	case o.TokenURL == "":
		return invalid("tokenUrl", "is required with %s, scope or audience", platform.Field("clientId"))
	case !fixedOrigin.MatchString(o.TokenURL):
		return invalid("tokenUrl", "must begin with https:// or http:// and a host")
	case literalSecret.MatchString(o.TokenURL):
		return invalid("tokenUrl", "must not contain a secret; enter the secret %s instead", ClientSecret)
	case o.ClientID == "":
		return invalid("clientId", "is required with %s", platform.Field("tokenUrl"))
	}
	for _, f := range [][2]string{{"tokenUrl", o.TokenURL}, {"clientId", o.ClientID}, {"scope", o.Scope}, {"audience", o.Audience}} {
		if len(f[1]) > maxOAuthField || strings.Contains(f[1], "{{") || strings.ContainsFunc(f[1], unicode.IsControl) {
			return invalid(f[0], "must not have placeholders, control characters or more than %d bytes", maxOAuthField)
		}
	}
	for name := range t.Headers {
		if strings.EqualFold(name, "Authorization") {
			return invalid("headers", "must not have Authorization together with %s, because that header carries the access token", platform.Field("tokenUrl"))
		}
	}
	return nil
}
