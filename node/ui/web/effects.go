package web

import (
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/codec/platform"
)

const (
	// confirmedField is the form field with the confirmations of the plans that the user has accepted.
	confirmedField = "confirmed-effect"
	// cancelledField is the button that returns to the form instead of accepting the effects.
	cancelledField = "cancelled-effect"
	// submittedField is the form field with the result of SubmissionTime.
	submittedField = "submitted"
	// cancelledKind is the kind of the error of cancellation.
	cancelledKind = "ui/cancelled"
)

// cancellation returns the reason for which a cancelled form is shown again. As with any error, the form keeps its input.
func cancellation(posted url.Values) *Error {
	message := "Nothing was changed. The form still has your input."
	for name := range posted {
		if secretFields.MatchString(name) && posted.Get(name) != "" {
			message = "Nothing was changed. The form still has your input, but you must enter its secrets again."
		}
	}
	return &Error{Status: http.StatusOK, Kind: cancelledKind, Message: message}
}

// IsCancelled reports whether the page shows a form whose confirmation the user has cancelled.
func (f *Frame) IsCancelled() bool { return f.Fault != nil && f.Fault.Kind == cancelledKind }

// RequireConfirmation returns nil if the user has accepted an effect that a page has found. Otherwise it returns an error
// that makes the page ask, as it does for the effects that the API reports.
func RequireConfirmation(v *Visit, effect platform.Effect) error {
	if slices.Contains(v.PostForm[confirmedField], effect.Code) || WantsCommand(v) {
		return nil
	}
	body := platform.Encode(platform.Fault{Unconfirmed: []platform.Effect{effect}})
	return &Error{Status: http.StatusConflict, Message: effect.Message, Body: string(body)}
}

// RequireSummaryShown makes the page show the request's plan and ask, even if the API needs no consent. It returns nil if the
// plan has no summary, or the form already accepts it.
func (c *APIChange) RequireSummaryShown(v *Visit) error {
	if WantsCommand(v) {
		return nil
	}
	plan, err := c.Preview(v)
	if err != nil || plan.Summary == "" || slices.Contains(v.PostForm[confirmedField], plan.Token) {
		return err
	}
	return &Error{Status: http.StatusConflict, Message: plan.Summary, Body: string(platform.Encode(platform.Fault{Plan: plan}))}
}

// SubmissionTime returns when the form was first submitted. A form must use it in place of the current time, because a
// confirmation posts all fields again, and must lead to the very request whose plan it accepts.
func SubmissionTime(v *Visit) time.Time {
	first, err := time.Parse(time.RFC3339Nano, v.PostForm.Get(submittedField))
	if err != nil {
		first = v.Clock.Now
		v.PostForm.Set(submittedField, first.Format(time.RFC3339Nano))
	}
	return first.In(v.Clock.Now.Location())
}

// SubmissionTimeInput returns the hidden field that keeps the SubmissionTime of a form which is shown again with its plan.
func SubmissionTimeInput(v *Visit) Input {
	return HiddenInput(submittedField, SubmissionTime(v).Format(time.RFC3339Nano))
}

// ShownPlan is the data of the template "plan", which shows a plan inside a form. Submitting that form accepts the plan.
type ShownPlan struct {
	Paragraphs   []string
	Confirmation string
}

// Input returns the hidden field with which a ChangeForm accepts the plan.
func (p *ShownPlan) Input() Input { return HiddenInput(confirmedField, p.Confirmation) }

// ShowPlan prepares a plan for a page. The plan comes from an [Error], or from the Preview of the API's client.
func ShowPlan(v *Visit, plan *platform.Plan) *ShownPlan {
	return &ShownPlan{v.localTimes(plan.Paragraphs()), plan.Confirmation()}
}

// PlanWorder is implemented by the data of a page that has its own words for the plan of its form.
type PlanWorder interface {
	// WordPlan returns the plan with the page's messages, and the list of effects to show above them.
	WordPlan(plan platform.Plan) (platform.Plan, FactList)
}

// FactList is a section of a confirmation. It is left out if it has no facts.
type FactList struct {
	Heading string
	Facts   []LabelledValue
}

// effectsPage is the data of the page that shows the harmful effects of a form. Its button submits the form again.
type effectsPage struct {
	Plan    *ShownPlan
	Fields  url.Values // everything that the form has posted, including its XSRF token
	Files   []string   // the names of the file fields, which the user must fill in again
	Address string
	Origin  string // the title of the page with the form, or "" if that page cannot be loaded
	Lists   []FactList
	Button  string
}

// askAboutEffects shows the plan for which the API has rejected a form of the page p. It reports whether there is one.
func (s *Site) askAboutEffects(w http.ResponseWriter, v *Visit, p Page) bool {
	plan := v.FormError.Plan()
	if plan == nil {
		return false
	}
	page := effectsPage{Fields: v.PostForm, Address: v.URL.RequestURI()}
	if v.MultipartForm != nil {
		page.Files = slices.Sorted(maps.Keys(v.MultipartForm.File))
	}
	origin, err := p.load(v)
	form := new(htmlForm)
	if err == nil && origin.Redirect == "" {
		page.Origin = origin.Title
		form = s.submittedForm(v, origin)
	}
	worded, effects := *plan, FactList{}
	if worder, ok := origin.Data.(PlanWorder); ok {
		worded, effects = worder.WordPlan(*plan)
	}
	page.Plan = ShowPlan(v, &worded)
	page.Lists = []FactList{{"What you have entered", form.askedFields(v)}, effects}
	page.Button = confirmingLabel(plan, form.pressedLabel(v.PostForm))
	v.FormError = nil
	v.uncached = true // the fields may hold keys
	s.Render(w, v, View{Template: "confirm-effects", Title: "Confirm this change", Data: page, Status: http.StatusConflict})
	return true
}

// PreviewPlan returns the plan of a request without a body, for a page that asks before it sends that request. The result is
// nil if the plan cannot be made. The request itself then reports the reason.
func PreviewPlan(v *Visit, method, path string) *ShownPlan {
	plan, err := v.API().Preview(v.Context(), method, path, nil)
	if err != nil {
		return nil
	}
	return ShowPlan(v, plan)
}
