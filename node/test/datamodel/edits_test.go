package datamodel

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// This file has the steps that add, change and delete data by the API.

var severities = []string{"CRITICAL", "MAJOR", "MINOR", "WARNING"}

// newPost begins a record of an object for the API.
func (w *world) newPost(k *kind, o *object, types ...string) *record {
	return &record{kind: k, source: o.id, typ: pick(w, types...), time: exactly(w.pastTime())}
}

func (r *record) json() fields {
	body := fields{"source": fields{"id": r.source}, "type": r.typ, "time": formatTime(r.time.min)}
	for _, x := range r.readings {
		fragment, name, _ := strings.Cut(x.series, ".")
		if body[fragment] == nil {
			body[fragment] = fields{}
		}
		body[fragment].(fields)[name] = fields{"value": x.value, "unit": x.unit}
	}
	for name, text := range map[string]string{"text": r.text, "note": r.note, "severity": r.severity, "status": r.status} {
		if text != "" {
			body[name] = text
		}
	}
	return body
}

// post stores a record, and returns its ID. Data that retention would hide must be refused.
func (w *world) post(t *tenant, r *record) (id string, stored bool) {
	w.logf("%s posts the %s", t.name, w.showRecord(r))
	if t.expired(r) {
		w.expect(t, http.MethodPost, r.kind.path, r.json(), http.StatusUnprocessableEntity)
		return "", false
	}
	return w.create(t, r.kind.path, r.json()), true
}

func (w *world) newMeasurement(o *object) *record {
	r := w.newPost(measurements, o, "heat", "bill")
	for _, series := range pick(w, []string{"heat.T"}, []string{"bill.sum"}, []string{"bill.sum", "bill.tax", "heat.T"}) {
		r.readings = append(r.readings, reading{series, w.nextNumber(), "C"})
	}
	return r
}

func (w *world) postMeasurement() {
	o := w.pickObject()
	r, stored := w.newMeasurement(o), false
	if r.id, stored = w.post(o.tenant, r); stored {
		o.tenant.add(r)
	}
}

// postMeasurements stores measurements of all objects of a tenant with one request.
func (w *world) postMeasurements() {
	t := w.pickObject().tenant
	var list []fields
	for _, o := range slices.Concat(w.objects, w.objects) {
		if r := w.newMeasurement(o); o.tenant == t && !t.expired(r) {
			w.logf("%s posts in a collection the %s", t.name, w.showRecord(r))
			list = append(list, r.json())
			t.add(r)
		}
	}
	if len(list) > 0 {
		w.call(t, http.MethodPost, measurements.path, fields{"measurements": list})
	}
}

func (w *world) postEvent() {
	o := w.pickObject()
	r, stored := w.newPost(events, o, "door", "visit"), false
	r.text, r.note = pick(w, "opened", "shut"), pick(w, "", "red", "green")
	if r.id, stored = w.post(o.tenant, r); stored {
		o.tenant.add(r)
	}
}

func (w *world) postAlarm() {
	o := w.pickObject()
	r := w.newPost(alarms, o, "theft", "leak", "frost")
	r.text, r.severity, r.count = pick(w, "here", "there"), pick(w, severities...), exactly(1)
	if r.status = cleared; o.tenant.expired(r) {
		return // the docs say both that old data is refused and that open alarms stay
	}
	r.status = pick(w, active, active, acknowledged)
	r.id, _ = w.post(o.tenant, r)
	if open := o.tenant.openAlarm(r.source, r.typ); open != nil && open.id != r.id {
		w.failf("the alarm got the ID %s, want that of the %s", r.id, w.showRecord(open))
	}
	o.tenant.raise(r)
}

// pickRecord returns a record of a kind that some tenant can see, or nil.
func (w *world) pickRecord(k *kind) (*tenant, *record) {
	for _, i := range w.rand.Perm(len(w.tenants)) {
		if list := w.tenants[i].visible(k); len(list) > 0 {
			return w.tenants[i], pick(w, list...)
		}
	}
	return nil, nil
}

// tryAsOthers makes a request for a record in the name of the tenants that have none with its ID.
func (w *world) tryAsOthers(r *record, method string, body any) {
	for _, t := range w.tenants {
		if !slices.ContainsFunc(t.records, func(own *record) bool { return own.source == r.source && (own.id == r.id || own.id == "") }) {
			w.expect(t, method, r.kind.path+"/"+r.id, body, http.StatusNotFound, http.StatusUnprocessableEntity)
		}
	}
}

func (w *world) changeEvent() {
	t, r := w.pickRecord(events)
	if r == nil {
		return
	}
	text, note := pick(w, "checked", "ignored"), pick(w, "red", "green")
	w.logf("%s sets text %q and note %q in the %s", t.name, text, note, w.showRecord(r))
	body := fields{"text": text, "note": note}
	w.tryAsOthers(r, http.MethodPut, body)
	w.call(t, http.MethodPut, events.path+"/"+r.id, body)
	r.text, r.note = text, note
}

// changeAlarm acknowledges or clears an alarm, or gives it another severity.
func (w *world) changeAlarm() {
	t, r := w.pickRecord(alarms)
	if r == nil {
		return
	}
	status, severity := pick(w, acknowledged, cleared, cleared), pick(w, r.severity, pick(w, severities...))
	if r.status == cleared {
		status = cleared
	}
	w.logf("%s sets %s %s in the %s", t.name, status, severity, w.showRecord(r))
	body := fields{"status": status, "severity": severity}
	w.tryAsOthers(r, http.MethodPut, body)
	w.call(t, http.MethodPut, alarms.path+"/"+r.id, body)
	r.status, r.severity = status, severity
}

// changeAlarms acknowledges or clears all open alarms that match a filter.
func (w *world) changeAlarms() {
	t, r := w.pickRecord(alarms)
	if r == nil {
		return
	}
	f, status := w.newFilter(r), pick(w, acknowledged, cleared)
	f.status, f.resolved = "", "false"
	w.logf("%s sets %s in %s", t.name, status, w.showFilter(f))
	w.call(t, http.MethodPut, f.path(), fields{"status": status})
	for _, r := range t.records {
		if f.matches(r) {
			r.status = status
		}
	}
}

func (w *world) deleteRecord() {
	t, r := w.pickRecord(pick(w, measurements, events))
	if r == nil {
		return
	}
	w.logf("%s deletes the %s", t.name, w.showRecord(r))
	w.tryAsOthers(r, http.MethodDelete, nil)
	w.call(t, http.MethodDelete, r.kind.path+"/"+r.id, nil)
	t.remove(func(other *record) bool { return other == r })
}

// deleteRecords deletes by a filter. The docs promise only of measurements that hidden ones go too.
func (w *world) deleteRecords() {
	t, r := w.pickRecord(pick(w, kinds...))
	if r == nil {
		return
	}
	f := w.newFilter(r)
	if f.series = ""; f.from == 0 && f.to == 0 {
		f.source = r.source
	}
	w.logf("%s deletes %s", t.name, w.showFilter(f))
	w.call(t, http.MethodDelete, f.path(), nil)
	t.remove(func(r *record) bool { return f.matches(r) && (r.kind == measurements || !t.expired(r)) })
}

// changeRetention adds a retention rule to a tenant, or removes one.
func (w *world) changeRetention() {
	o := w.pickObject()
	t := o.tenant
	if len(t.rules) > w.rand.IntN(3) {
		i := w.rand.IntN(len(t.rules))
		w.logf("%s removes the retention rule %s", t.name, t.rules[i].json())
		w.call(t, http.MethodDelete, rulesPath+"/"+t.rules[i].id, nil)
		t.rules = slices.Delete(t.rules, i, i+1)
		return
	}
	rule := pick(w,
		retentionRule{}, retentionRule{kind: pick(w, kinds...)}, retentionRule{source: o.id},
		retentionRule{kind: measurements, typ: pick(w, "heat", "bill")}, retentionRule{kind: measurements, fragment: "bill"},
		retentionRule{kind: events, typ: "door"}, retentionRule{kind: events, fragment: "note"}, retentionRule{typ: "leak"})
	rule.days = pick[int64](w, 10, 30, 60, 1825)
	w.logf("%s adds the retention rule %s", t.name, rule.json())
	rule.id = decode[struct{ ID string }](w, w.call(t, http.MethodPost, rulesPath, rule.json()).Body).ID
	t.rules = append(t.rules, rule)
}

func (rule retentionRule) json() string {
	body := fields{"maximumAge": rule.days}
	if rule.kind != nil {
		body["dataType"] = rule.kind.dataType
	}
	for name, text := range map[string]string{"type": rule.typ, "fragmentType": rule.fragment, "source": rule.source} {
		if text != "" {
			body[name] = text
		}
	}
	return toJSON(body)
}

// showFilter describes what a filter selects.
func (w *world) showFilter(f filter) string {
	text := strings.TrimPrefix(f.pathWith(w.showTime), f.kind.path)
	return fmt.Sprintf("%s%s", f.kind.name, text)
}
