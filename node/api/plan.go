package api

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"maps"
	"slices"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Plan is what a request would do. The package comment describes how a route uses it.
type Plan struct {
	// Summary says in complete sentences what the request does. It may be empty if the effects say enough.
	Summary string
	// Targets has everything that the request deletes, changes or acts on, in any order.
	Targets []platform.Target
	// MoreTargets is the number of further targets, which are too many to list. The Versions or Selected must cover them.
	MoreTargets int
	// Selected, if it is set, has the devices of a selection that the request evaluates again when it is carried out. A token
	// is valid only for exactly these devices.
	Selected *Selection
	// Versions has a text for each stored definition that the request runs or changes. The text changes whenever the
	// definition does. The keys are any names, such as "schedule/nightly".
	Versions map[string]string
	// Effects need the sender's consent. Their messages and counts may change without invalidating a token, because
	// numbers of readings grow all the time.
	Effects []platform.Effect
	// Implied has the codes of those effects that the request itself asks for. They need consent only from a client that
	// sends platform.OnlyExplicit, because Cumulocity's clients cannot confirm anything.
	Implied []string
	// Notices are shown with the plan. If the sender has not seen the plan, they are the response's Warning headers.
	Notices []string
}

// DeviceKind is the kind of a target that is a device.
const DeviceKind = "device"

// DeviceTarget returns the target for a device with the given endpoint name.
func DeviceTarget(id ids.Object, name string) platform.Target {
	return platform.Target{Kind: DeviceKind, ID: id.String(), Name: name}
}

// Add merges the plan of another part of the same request into p.
func (p *Plan) Add(part Plan) {
	p.Summary = strings.TrimSpace(p.Summary + " " + part.Summary)
	isListed := map[platform.Target]bool{}
	for _, t := range p.Targets {
		isListed[t] = true
	}
	p.Targets = append(p.Targets, slices.DeleteFunc(slices.Clone(part.Targets), func(t platform.Target) bool { return isListed[t] })...)
	p.MoreTargets += part.MoreTargets
	p.Selected = cmp.Or(p.Selected, part.Selected)
	p.Effects = append(p.Effects, part.Effects...)
	p.Implied = append(p.Implied, part.Implied...)
	p.Notices = append(p.Notices, part.Notices...)
	if p.Versions == nil {
		p.Versions = map[string]string{}
	}
	maps.Copy(p.Versions, part.Versions)
}

// PlanRequest describes the request to which a plan belongs.
type PlanRequest struct {
	Identity string  // the tenant, the method, the path, the query and a digest of the JSON body
	File     string  // a digest of the uploaded file
	Consent  Consent // the values of platform.ConfirmHeader
}

// tokenMark is the beginning of every token.
const tokenMark = "plan-"

// HasToken reports whether the sender has accepted any plan, which may be that of another request.
func (c Consent) HasToken() bool {
	return slices.ContainsFunc(c, func(value string) bool { return strings.HasPrefix(value, tokenMark) })
}

// tokenPrefix returns the beginning of all tokens for the request. It tells an outdated token from the token of another
// request, because a form sends all its tokens with each of its requests.
func (r PlanRequest) tokenPrefix() string {
	sum := sha256.Sum256([]byte(r.Identity))
	return tokenMark + hex.EncodeToString(sum[:8]) + "-"
}

// hasTokenEndingIn reports whether the sender has accepted a plan of this request whose token has the suffix, which may be empty.
func (r PlanRequest) hasTokenEndingIn(suffix string) bool {
	prefix := r.tokenPrefix()
	return slices.ContainsFunc(r.Consent, func(value string) bool { return strings.HasPrefix(value, prefix) && strings.HasSuffix(value, suffix) })
}

func (p *Plan) token(r PlanRequest) string {
	lines := []string{fmt.Sprintf("request %q %q", r.Identity, r.File)}
	for _, t := range p.Targets {
		lines = append(lines, fmt.Sprintf("target %q %q", t.Kind, t.ID))
	}
	for name, version := range p.Versions {
		lines = append(lines, fmt.Sprintf("version %q %q", name, version))
	}
	for _, e := range p.Effects {
		lines = append(lines, fmt.Sprintf("effect %q", e.Code))
		for _, device := range e.Devices {
			lines = append(lines, fmt.Sprintf("effect %q %q", e.Code, device))
		}
	}
	slices.Sort(lines)
	digest := sha256.New()
	for _, line := range slices.Compact(lines) {
		fmt.Fprintln(digest, line)
	}
	return r.tokenPrefix() + hex.EncodeToString(digest.Sum(nil)[:12]) + p.Selected.tokenSuffix()
}

// These limit the lists in a response. The token covers the whole lists.
const (
	maxShownTargets = 100
	maxShownDevices = 20
)

// Show returns the plan as a client sees it.
func (p *Plan) Show(r PlanRequest) *platform.Plan {
	shown := &platform.Plan{
		Token: p.token(r), Summary: p.Summary, Notices: p.Notices,
		Targets: p.Targets[:min(len(p.Targets), maxShownTargets)], TargetCount: len(p.Targets) + p.MoreTargets,
	}
	if p.Selected != nil {
		shown.TargetCount = max(shown.TargetCount, int(p.Selected.Shown))
	}
	for _, e := range p.Effects {
		if len(e.Devices) > 0 {
			counts := map[string]int64{"devices": int64(len(e.Devices))}
			maps.Copy(counts, e.Counts)
			e.Counts = counts
			e.Devices = slices.Sorted(slices.Values(e.Devices))[:min(len(e.Devices), maxShownDevices)]
		}
		shown.Effects = append(shown.Effects, e)
	}
	shown.IsChanged = r.hasTokenEndingIn("") && !r.Consent.Covers(shown.Token)
	if shown.IsChanged && !r.hasTokenEndingIn(p.Selected.tokenSuffix()) {
		shown.Notices = append(slices.Clone(shown.Notices), ChangedSelection)
	}
	return shown
}

// Approve returns the consent with which the plan may be applied, and reports whether the sender has seen the plan. If
// consent is missing, or was given to an outdated plan, the error is a conflict that shows the whole plan.
func (p *Plan) Approve(r PlanRequest) (consent Consent, wasShown bool, err error) {
	if len(p.Effects) == 0 && len(r.Consent) == 0 {
		return nil, false, nil
	}
	if p.Selected != nil && p.Selected.Err != nil && r.hasTokenEndingIn("") {
		return nil, false, p.Selected.refusal()
	}
	shown := p.Show(r)
	wasShown = r.Consent.Covers(shown.Token)
	open := r.Consent.open(shown.Effects)
	lacksConsent := slices.ContainsFunc(open, func(e platform.Effect) bool {
		return r.Consent.Covers(platform.OnlyExplicit) || !slices.Contains(p.Implied, e.Code)
	})
	if shown.IsChanged || lacksConsent && !wasShown {
		confirmation := platform.ConfirmationOf(open)
		if shown.IsChanged {
			confirmation = shown.Token
		}
		return nil, false, &unconfirmedError{askFor(shown.Paragraphs(), confirmation), open, shown}
	}
	consent = slices.Clone(r.Consent)
	for _, e := range open {
		consent = append(consent, e.Code)
	}
	return consent, wasShown, nil
}
