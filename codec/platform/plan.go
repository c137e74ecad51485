package platform

import "cmp"

// PreviewHeader is the request header that asks for the Plan of a request. A request with this header changes nothing,
// whatever the value is.
const PreviewHeader = "Dormouse-Preview"

// OnlyExplicit is a value for ConfirmHeader that accepts nothing. It says that the client can ask its user, so that even an
// effect that the request itself asks for, such as the deletion of a group's devices by cascade=true, needs a confirmation.
const OnlyExplicit = "only-explicit"

// Plan shows what a request would do. It is the response to a preview, and part of the response that asks for a confirmation.
type Plan struct {
	// Token is the value of ConfirmHeader that accepts this plan of this request, and no other.
	Token   string `json:"token"`
	Summary string `json:"summary,omitempty"` // what the request does, in complete sentences
	// IsChanged is set if the request has accepted an earlier plan, which no longer fits.
	IsChanged bool `json:"changed,omitempty"`

	Effects []Effect `json:"effects,omitempty"`
	Notices []string `json:"notices,omitempty"` // what the user should know, but need not confirm

	Targets     []Target `json:"targets,omitempty"` // the first of them
	TargetCount int      `json:"targetCount"`
}

// Target is something that a request deletes, changes or acts on.
type Target struct {
	Kind string `json:"kind"` // such as "device" or "group"
	ID   string `json:"id"`
	Name string `json:"name,omitempty"`
}

// Confirmation returns the value of ConfirmHeader that accepts the plan. Simple effects, which follow from the request
// alone, come without a token, and are accepted by their codes.
func (p *Plan) Confirmation() string { return cmp.Or(p.Token, ConfirmationOf(p.Effects)) }

// Paragraphs returns everything that a user must read before accepting the plan.
func (p *Plan) Paragraphs() (texts []string) {
	if p.IsChanged {
		texts = append(texts, "What this would do has changed since it was shown, so nothing has been done.")
	}
	if p.Summary != "" {
		texts = append(texts, p.Summary)
	}
	for _, effect := range p.Effects {
		texts = append(texts, effect.Describe())
	}
	return append(texts, p.Notices...)
}

// ParsePlan returns the plan that the body of an error response asks the client to confirm. It returns nil for any other body.
func ParsePlan(body []byte) *Plan {
	fault, _ := ParseFault(body) // any other body has no plan
	if fault.Plan == nil && len(fault.Unconfirmed) > 0 {
		return &Plan{Effects: fault.Unconfirmed}
	}
	return fault.Plan
}
