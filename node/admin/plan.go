package admin

import (
	"cmp"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// pendingChange is a change that a handler has planned, but not made. Package api describes plans.
type pendingChange struct {
	plan  api.Plan
	apply func(api.Consent) (answer, error)
	// discard, if set, frees what the plan holds, such as an uploaded file. It is called in place of apply.
	discard func()
	// file, if set, is the uploaded file. The token then ignores the rest of the body, such as the boundary of a multipart form.
	file []byte

	hasWarningsInBody bool
}

// planned is what the handler of a route with the field plans returns. The router calls apply if the sender accepts the plan.
// The consent covers the plan's effects, and the codes that the sender has accepted in advance.
func planned(plan api.Plan, apply func(api.Consent) (answer, error)) (answer, error) {
	return answer{pending: &pendingChange{plan: plan, apply: apply}}, nil
}

// plannedWithWarnings is planned for a route whose response has the plan's notices as warnings in its body. They then need
// no headers.
func plannedWithWarnings(plan api.Plan, apply func(api.Consent) (answer, error)) (answer, error) {
	isInEffect := func(notice string) bool {
		return slices.ContainsFunc(plan.Effects, func(e platform.Effect) bool { return strings.Contains(e.Message, notice) })
	}
	plan.Notices = slices.DeleteFunc(slices.Clone(plan.Notices), isInEffect)
	return answer{pending: &pendingChange{plan: plan, apply: apply, hasWarningsInBody: true}}, nil
}

// withImpliedAsNotices returns a plan whose implied effects only warn, even if the sender accepts nothing implicitly.
func withImpliedAsNotices(plan api.Plan) api.Plan {
	all := plan.Effects
	plan.Effects = nil
	for _, e := range all {
		if slices.Contains(plan.Implied, e.Code) {
			plan.Notices = append(plan.Notices, e.Message)
		} else {
			plan.Effects = append(plan.Effects, e)
		}
	}
	return plan
}

// consentOf returns what the sender of a request accepts in advance. A route with a plan gets its consent from the router.
func consentOf(r *http.Request) api.Consent {
	header := strings.Join(r.Header.Values(platform.ConfirmHeader), ",")
	return strings.Fields(strings.ReplaceAll(header, ",", " "))
}

func isPreview(r *http.Request) bool { return len(r.Header.Values(platform.PreviewHeader)) > 0 }

var errNoPreview = api.Refuse(api.ErrBadRequest, "This request has no preview, so nothing was done. To carry it out, remove the header %s.", platform.PreviewHeader)

var errPreviewValue = api.Refuse(api.ErrBadRequest, "The header %s must have the value true, so nothing was done. To carry the "+
	"request out, remove the header.", platform.PreviewHeader)

// run calls the handler of a route. If the route has a plan, it checks the sender's consent, and then applies the plan.
func (m *route) run(w http.ResponseWriter, r *http.Request) (answer, error) {
	if !m.plans {
		a, err := m.serve.do(w, r)
		if a.pending != nil {
			return answer{}, errors.New("the route " + m.id + " has returned a plan, but does not declare that")
		}
		return a, err
	}
	body := sha256.New()
	if r.Body != nil {
		r.Body = struct {
			io.Reader
			io.Closer
		}{io.TeeReader(r.Body, body), r.Body}
	}
	a, err := m.serve.do(w, r)
	if err != nil {
		return answer{}, err
	}
	if a.pending == nil {
		return answer{}, errors.New("the route " + m.id + " has returned no plan")
	}
	if a.pending.file != nil {
		body.Reset()
		body.Write(a.pending.file)
	}
	request := api.PlanRequest{
		Identity: fmt.Sprintf("%q %s %q %q", callerOf(r).Tenant, m.id, r.URL.Path, r.URL.Query().Encode()),
		Consent:  consentOf(r),
	}
	if m.form != nil { // another file is an outdated plan of the same request, whereas another JSON body is another request
		request.File = string(body.Sum(nil))
	} else {
		request.Identity += string(body.Sum(nil))
	}
	plan := &a.pending.plan
	if plan.Summary == "" && len(plan.Effects) == 0 && request.Consent.HasToken() && plan.Show(request).IsChanged {
		plan.Summary = m.describeWithoutEffects(plan)
	}
	return a.pending.settle(w, r, request)
}

// describeWithoutEffects returns a summary for a changed plan that has no text of its own, so that nobody is asked to accept it blindly.
func (m *route) describeWithoutEffects(plan *api.Plan) string {
	action, _, _ := strings.Cut(m.summary, ";")
	summary := "The request is to " + strings.ToLower(action[:1]) + action[1:] + "."
	var names []string
	for _, t := range plan.Targets[:min(len(plan.Targets), maxNamedTargets)] {
		names = append(names, cmp.Or(t.Name, t.Kind+" "+t.ID))
	}
	if len(names) > 0 {
		summary += " It now concerns " + listSome(names, int64(len(plan.Targets)+plan.MoreTargets)) + "."
	}
	return summary
}

// maxNamedTargets limits the names in the summary of a plan.
const maxNamedTargets = 10

// listSome returns a text such as "a, b and 3 more", for the first names of a longer list.
func listSome(names []string, total int64) string {
	more := total - int64(len(names))
	if more > 0 {
		names = append(slices.Clone(names), fmt.Sprint(more, " more"))
	}
	return human.And(names)
}

// settle shows, rejects or applies the change.
func (c *pendingChange) settle(w http.ResponseWriter, r *http.Request, request api.PlanRequest) (answer, error) {
	consent, wasShown, err := c.plan.Approve(request)
	if c.discard != nil && (err != nil || isPreview(r)) {
		c.discard()
	}
	if isPreview(r) {
		return jsonAnswer("", c.plan.Show(request), nil)
	}
	if err != nil {
		return answer{}, err
	}
	a, err := c.apply(consent)
	if err == nil && !wasShown && !c.hasWarningsInBody && r.Header.Get(api.PreviewedHeader) == "" {
		addWarningHeaders(w, c.plan.Notices)
	}
	return a, err
}

// describePlanning adds the headers for plans to the OpenAPI description of a route.
func (r *route) describePlanning(operation tree) {
	if !r.plans {
		return
	}
	parameters, _ := operation["parameters"].([]tree)
	operation["parameters"] = append(parameters, refer("parameters", "confirmHeaderParam"), refer("parameters", "previewParam"))
	operation["x-preview"] = shared("Plan").reference()
}
