package rollout

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
)

// DefaultPlan returns a plan with all default values, to which a request body is then applied. It
// specifies neither a change nor target devices.
func DefaultPlan() Plan {
	return Plan{
		Canary: Canary{Gate: Manual}, Waves: []Wave{{Percent: 10}, {Percent: 50}, {Percent: 100}},
		Soak: Duration(day), Watch: Duration(time.Hour), SilentAfter: Duration(30 * time.Minute), FailAfter: Duration(day),
		Retries: 2, RetryAfter: []Duration{Duration(time.Hour), Duration(12 * time.Hour)},
		Rules: Rules{Stop: StopRule{Percent: 5, Least: 3, Early: true}, Limits: Limits{StartsPerMinute: 60, Running: 500, PerCell: 5, Unheard: 50}},
	}
}

// defaultLookupInterval is the default interval at which a campaign with dynamic targets repeats its search for
// matching devices.
const defaultLookupInterval = Duration(10 * time.Minute)

// ParsePlan parses the body of a POST request into a plan, fills in the defaults and validates the
// result. An error names the offending field, and wraps api.ErrUnprocessable, or
// api.ErrBadRequest if the JSON is malformed.
func ParsePlan(body []byte) (Plan, error) { return DefaultPlan().Changed(body, false) }

// Changed applies the body of a PUT request to the campaign plan p, and returns the validated result. The
// body may be the response to an earlier GET.
//
// Each JSON field in the body replaces the corresponding field of p, and null restores the default. The
// nested objects "targets", "canary", "stop", "limits" and "window" are merged field by field instead.
//
// If the argument started is true, only the plan's [Rules], name and note may change. Any other change
// returns api.ErrConflict.
func (p Plan) Changed(body []byte, started bool) (Plan, error) {
	next, err := p.Overlaid(body)
	switch {
	case err != nil:
	case started:
		next, err = p.withRulesOf(&next)
		if err == nil {
			err = next.checkTexts()
		}
		if err == nil {
			err = next.checkRules()
		}
	default:
		err = next.check()
	}
	if err != nil {
		return Plan{}, err
	}
	if next.Name == "" || next.Name == p.Name && p.Name == p.defaultName() { // a default name is updated along with the change
		next.Name = next.defaultName()
	}
	return next, nil
}

// Overlaid is like Changed for a plan that is still being put together: it does not validate the result.
func (p Plan) Overlaid(body []byte) (Plan, error) {
	err := readBody(body, p.read)
	return p, err
}

// ChangesFrom returns the request body with which Changed turns the plan old into p. For a new campaign, old is the
// DefaultPlan.
func (p Plan) ChangesFrom(old Plan) platform.Members {
	return jsonobject.Changes(&old, &p, "stop", "limits", "canary")
}

// withRulesOf returns p with the fields that may change in a started campaign (the name, the note and the
// [Rules]) taken from the plan next. It returns a conflict error if the two plans differ in any other field.
func (p Plan) withRulesOf(next *Plan) (Plan, error) {
	p.Name, p.Note, p.Rules = next.Name, next.Note, next.Rules
	if p.Profile != nil && next.Profile != nil && next.Profile.Revision == 0 {
		next.Profile.Revision = p.Profile.Revision
	}
	changes := next.ChangesFrom(p)
	if SameJSON(p.Prototype, next.Prototype) {
		delete(changes, "operationPrototype")
	}
	for _, name := range memberNames(reflect.TypeFor[Plan]()) {
		if changes[name] != nil {
			return p, api.Refuse(api.ErrConflict, "%s cannot be changed after the campaign has started. Only the fields \"name\", \"note\", \"stop\", \"limits\", \"window\", \"end\" and \"includeUnknown\" can still be changed.", platform.Field(name))
		}
	}
	return p, nil
}

// memberNames returns the JSON names of a struct type's fields. The fields of embedded structs are not
// included.
func memberNames(t reflect.Type) (names []string) {
	for field := range t.Fields() {
		if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "" {
			names = append(names, name)
		}
	}
	return names
}

// SameJSON reports whether a and b encode the same JSON value, ignoring the order of fields and
// differences in escaping.
func SameJSON(a, b []byte) bool {
	var values [2]any
	for i, text := range [][]byte{a, b} {
		d := json.NewDecoder(bytes.NewReader(text))
		d.UseNumber()
		if len(text) > 0 && d.Decode(&values[i]) != nil {
			return false
		}
	}
	return reflect.DeepEqual(values[0], values[1])
}

// read applies the fields of a JSON request body to the plan.
func (p *Plan) read(r *jsonobject.Reader) {
	// Read-only fields are ignored only if the body is a complete campaign as the API returned it. In
	// any other body, "endTime" is a mistake for "end" and must be reported.
	if r.Gives("self", "counts") {
		r.Members = r.Members.Without(memberNames(reflect.TypeFor[Campaign]())...)
		if r.Gives("stop") {
			p.Stop.Early = false // a campaign that was saved from release 0.6.0 lacks "early" if it is false
		}
	}
	r.Members = r.Members.Without("id")
	defaults := DefaultPlan()
	r.Text("name", &p.Name)
	r.Text("note", &p.Note)
	p.readChange(r)
	jsonobject.Merge(r, "targets", &p.Targets, Targets{}, (*Targets).read)
	r.Text("requires", &p.Requires)
	jsonobject.Value(r, "includeUnknown", &p.IncludeUnknown, false)
	jsonobject.Merge(r, "canary", &p.Canary, defaults.Canary, (*Canary).read)
	p.readWaves(r, defaults.Waves)
	jsonobject.Value(r, "soak", &p.Soak, defaults.Soak)
	jsonobject.Value(r, "watch", &p.Watch, defaults.Watch)
	r.Text("watchAlarms", (*string)(&p.WatchAlarms))
	jsonobject.Value(r, "silentAfter", &p.SilentAfter, defaults.SilentAfter)
	jsonobject.Value(r, "failAfter", &p.FailAfter, defaults.FailAfter)
	jsonobject.Value(r, "retries", &p.Retries, defaults.Retries)
	jsonobject.Value(r, "retryAfter", &p.RetryAfter, defaults.RetryAfter)
	r.Time("start", &p.Start)
	jsonobject.Merge(r, "stop", &p.Stop, defaults.Stop, (*StopRule).read)
	jsonobject.Merge(r, "limits", &p.Limits, defaults.Limits, (*Limits).read)
	jsonobject.Merge(r, "window", &p.Window, nil, func(w **Window, r *jsonobject.Reader) {
		*w = new(*cmp.Or(*w, &Window{})) // the former plan keeps its own window
		(*w).read(r)
	})
	r.Time("end", &p.End)
}

// readChange reads the fields that specify the campaign's change: firmware, profile or
// operationPrototype. If the body sets any of them, it replaces the plan's previous change, even one of
// another kind.
func (p *Plan) readChange(r *jsonobject.Reader) {
	for _, name := range []string{"components", "software"} {
		if r.Gives(name) {
			r.Fail(name, "is not supported as a plan field; specify the update in an operationPrototype with c8y_SoftwareUpdate")
		}
	}
	if r.Gives("firmware", "profile", "operationPrototype") {
		p.Firmware = nil
		p.Profile = nil
		p.Prototype = nil
	}
	jsonobject.Replace(r, "firmware", &p.Firmware, (*Firmware).read)
	jsonobject.Replace(r, "profile", &p.Profile, (*Profile).read)
	jsonobject.Value(r, "operationPrototype", &p.Prototype, nil)
}

func (f *Firmware) read(r *jsonobject.Reader) {
	r.Text("name", &f.Name)
	r.Text("version", &f.Version)
	r.Text("url", &f.URL)
}

func (p *Profile) read(r *jsonobject.Reader) {
	r.Text("name", &p.Name)
	jsonobject.Value(r, "revision", &p.Revision, 0)
	jsonobject.Value(r, "keep", &p.Keep, WriteOnce)
}

// read applies the JSON fields of a campaign's targets to t. One way to select devices replaces the others.
func (t *Targets) read(r *jsonobject.Reader) {
	if r.Gives("filter", "groupId", "deviceIds", "failedParentId") {
		*t = Targets{Dynamic: t.Dynamic && r.Gives("filter", "groupId"), Every: t.Every}
	}
	r.Text("filter", &t.Filter)
	jsonobject.Value(r, "groupId", &t.Group, 0)
	devices := readDeviceIDs(r, "deviceIds")
	if r.Members.Get("deviceIds") != nil {
		t.Devices = devices
	}
	hasEmptyList := t.Devices == nil && r.Gives("deviceIds")
	parent := ObjectID(t.FailedParent)
	jsonobject.Value(r, "failedParentId", &parent, 0)
	if parent > math.MaxInt64 {
		r.Fail("failedParentId", "%s is not a valid ID of a campaign or bulk operation", parent)
	}
	t.FailedParent = int64(parent)
	if hasEmptyList && (t.Filter != "" || t.Group != 0 || parent != 0) {
		r.Fail("deviceIds", "is empty, and so selects no device; omit it to select the devices in another way")
	}
	jsonobject.Value(r, "dynamic", &t.Dynamic, false)
	var byDefault Duration
	if t.Dynamic {
		byDefault = defaultLookupInterval
		t.Every = cmp.Or(t.Every, byDefault)
	} else {
		t.Every = 0
	}
	jsonobject.Value(r, "every", &t.Every, byDefault)
}

func readDeviceIDs(r *jsonobject.Reader, name string) (list []ObjectID) {
	jsonobject.Value(r, name, &list, nil)
	if len(list) > platform.MaxBulkDevices {
		r.Fail(name, "must not have more than %d IDs; use a filter to select more devices", platform.MaxBulkDevices)
	}
	if len(list) == 0 {
		return nil
	}
	return list
}

func (c *Canary) read(r *jsonobject.Reader) {
	jsonobject.Value(r, "devices", &c.Devices, nil)
	jsonobject.Value(r, "gate", &c.Gate, Manual)
}

// readWaves reads the list of waves in a campaign's plan from JSON. If no wave covers 100 percent of the
// devices, it appends such a wave. A JSON null selects the waves in the argument byDefault.
func (p *Plan) readWaves(r *jsonobject.Reader, byDefault []Wave) {
	var list []json.RawMessage
	jsonobject.Value(r, "waves", &list, nil)
	if !r.Gives("waves") {
		if r.Members.Get("waves") != nil {
			p.Waves = byDefault
		}
		return
	}
	p.Waves = make([]Wave, len(list))
	for i, raw := range list {
		r.Object(fmt.Sprintf("waves[%d]", i), raw, p.Waves[i].read)
	}
	if !slices.ContainsFunc(p.Waves, func(w Wave) bool { return w.Percent == 100 }) {
		p.Waves = append(p.Waves, Wave{Percent: 100})
	}
}

func (w *Wave) read(r *jsonobject.Reader) {
	r.Text("filter", &w.Filter)
	jsonobject.Value(r, "percent", &w.Percent, 0)
	jsonobject.Value(r, "gate", &w.Gate, "")
}

// read applies the JSON fields of a campaign's stop rule to s. Only the field "early" changes s.Early, for which null
// means false.
func (s *StopRule) read(r *jsonobject.Reader) {
	defaults := DefaultPlan().Stop
	jsonobject.Value(r, "early", &s.Early, false)
	jsonobject.Value(r, "percent", &s.Percent, defaults.Percent)
	jsonobject.Value(r, "least", &s.Least, defaults.Least)
}

func (l *Limits) read(r *jsonobject.Reader) {
	defaults := DefaultPlan().Limits
	jsonobject.Value(r, "startsPerMinute", &l.StartsPerMinute, defaults.StartsPerMinute)
	jsonobject.Value(r, "running", &l.Running, defaults.Running)
	jsonobject.Value(r, "perCell", &l.PerCell, defaults.PerCell)
	jsonobject.Value(r, "bytesPerSecond", &l.BytesPerSecond, defaults.BytesPerSecond)
	jsonobject.Value(r, "unheard", &l.Unheard, defaults.Unheard)
}

func (w *Window) read(r *jsonobject.Reader) {
	r.Text("from", &w.From)
	r.Text("to", &w.To)
	r.Text("zone", &w.Zone)
	r.Text("covers", &w.Covers)
	w.Zone, w.Covers = cmp.Or(w.Zone, "UTC"), cmp.Or(w.Covers, CoversInstall)
}

// ParseExclusion parses and validates the body of POST …/exclude, which must have exactly one of the
// fields filter and deviceIds.
func ParseExclusion(body []byte) (e Exclusion, err error) {
	err = readBody(body, func(r *jsonobject.Reader) {
		r.Text("filter", &e.Filter)
		e.Devices = objectIDs(readDeviceIDs(r, "deviceIds"))
	})
	switch {
	case err != nil:
	case (e.Filter == "") == (len(e.Devices) == 0):
		err = api.Refuse(api.ErrUnprocessable, "Specify the devices to exclude with exactly one of the fields \"filter\" and \"deviceIds\".")
	case e.Filter == platform.AllDevices:
		err = invalid("filter", "%q would exclude all devices; stop the campaign instead", e.Filter)
	default:
		err = checkFilter("filter", e.Filter)
	}
	return e, err
}
