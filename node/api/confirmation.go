package api

import (
	"errors"
	"slices"
	"strings"

	"dormouse/codec/platform"
)

// Consent has the codes of the harmful effects that the sender of a request accepts. The zero value accepts none.
type Consent []string

// Covers reports whether the sender accepts the effect with the given code.
func (c Consent) Covers(code string) bool { return slices.Contains(c, code) }

// Require returns nil if the sender accepts all the effects. Otherwise it returns a conflict that lists the other effects.
// It is for simple effects, which need no [Plan]. Call it on the node that has received the request, before anything is changed.
func (c Consent) Require(effects ...platform.Effect) error {
	question := platform.Plan{Effects: c.open(effects)}
	if len(question.Effects) == 0 {
		return nil
	}
	return &unconfirmedError{error: askFor(question.Paragraphs(), question.Confirmation()), effects: question.Effects}
}

// open returns those of the effects that the sender has not accepted.
func (c Consent) open(effects []platform.Effect) []platform.Effect {
	return slices.DeleteFunc(slices.Clone(effects), func(e platform.Effect) bool { return c.Covers(e.Code) })
}

func askFor(paragraphs []string, confirmation string) error {
	return Refuse(ErrConflict, "%s To go ahead, repeat the request with the header \"%s: %s\".",
		strings.Join(paragraphs, " "), platform.ConfirmHeader, confirmation)
}

// UnconfirmedEffects returns the effects for which an error asks for consent, and nil for any other error.
func UnconfirmedEffects(err error) []platform.Effect {
	if unconfirmed, ok := errors.AsType[*unconfirmedError](err); ok {
		return unconfirmed.effects
	}
	return nil
}

// UnconfirmedPlan returns the plan that an error of [Plan.Approve] shows, and nil for any other error.
func UnconfirmedPlan(err error) *platform.Plan {
	if unconfirmed, ok := errors.AsType[*unconfirmedError](err); ok {
		return unconfirmed.plan
	}
	return nil
}

type unconfirmedError struct {
	error
	effects []platform.Effect
	plan    *platform.Plan
}

func (e *unconfirmedError) Unwrap() error { return e.error }
