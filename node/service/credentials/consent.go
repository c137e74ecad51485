package credentials

import (
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
)

// Only the endpoint can compare a new key with the keys that it has, and has had. The node that serves a request therefore
// sends the user's consent along with the change, and turns the endpoint's rejection into a request for confirmation.

// The codes that confirm the effects of a keyring.Consent.
const (
	ReinstateKey     = "reinstate-key"
	KeepBootstrapKey = "keep-bootstrap-key"
)

// keyEffect is a harmful effect of a change of keys.
type keyEffect struct {
	code   string
	reason string // identifies the endpoint's rejection, also after it has come from another node
	danger string
	field  func(*keyring.Consent) *bool
}

var (
	reinstatement = keyEffect{
		code:   ReinstateKey,
		reason: "would get back a key that has been replaced",
		danger: "If that key has leaked, anybody who has it could connect as the device, and the current key would end.",
		field:  func(c *keyring.Consent) *bool { return &c.Reinstate },
	}
	keptBootstrapKey = keyEffect{
		code:   KeepBootstrapKey,
		reason: "would keep the replaced key as its bootstrap key",
		danger: "Whoever has that key could fetch the new one. " +
			"Set another bootstrapPskKey first or in the same edit, or replace both keys with dormouse credentials rotate.",
		field: func(c *keyring.Consent) *bool { return &c.KeepBootstrapKey },
	}
	keyEffects = []keyEffect{reinstatement, keptBootstrapKey}
)

func (e keyEffect) reject(name string) *msgcode.Rejection {
	return msgcode.RejectValue("endpointId", name, "%s", e.reason)
}

// ConsentOf returns the form of a request's consent that an endpoint understands.
func ConsentOf(consent api.Consent) (c keyring.Consent) {
	for _, e := range keyEffects {
		*e.field(&c) = consent.Covers(e.code)
	}
	return c
}

// CodesOf is the inverse of [ConsentOf].
func CodesOf(c keyring.Consent) (codes api.Consent) {
	for _, e := range keyEffects {
		if *e.field(&c) {
			codes = append(codes, e.code)
		}
	}
	return codes
}

// AskForConsent turns a rejection for lack of consent into a request for confirmation. It returns any other error, and
// nil, unchanged.
func AskForConsent(err error) error {
	reason := api.DetailsOf(err).Subject.Reason
	for _, e := range keyEffects {
		if e.reason != reason {
			continue
		}
		_, sentence := api.Describe(err)
		effect := platform.Effect{Code: e.code, Message: sentence + " " + e.danger, Counts: map[string]int64{"devices": 1}}
		return api.Consent{}.Require(effect)
	}
	return err
}
