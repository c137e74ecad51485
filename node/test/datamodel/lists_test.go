package datamodel

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// filter selects records of one kind. An empty field selects all.
type filter struct {
	kind                       *kind
	source, typ                string
	from, to                   int64  // to is not included
	fragment, series           string // of measurements
	note                       string // of events
	severity, status, resolved string // of alarms
}

// newFilter makes a filter from parts of a record, so that it often selects something.
func (w *world) newFilter(like *record) filter {
	sometimes := func(text string) string { return pick(w, "", "", text) }
	f := filter{kind: like.kind, source: pick(w, "", like.source), typ: sometimes(like.typ)}
	at := like.time.min
	f.from, f.to = pick(w, 0, 0, at, at+1, at-30*day), pick(w, 0, 0, at+1, at+30*day)
	if f.from < at && w.oneIn(4) {
		f.to = at
	} else if f.to == f.from {
		f.to = 0
	}
	switch like.kind {
	case measurements:
		fragment, series, _ := strings.Cut(pick(w, like.readings...).series, ".")
		f.fragment, f.series = sometimes(fragment), sometimes(series)
	case events:
		f.note = sometimes(like.note)
	case alarms:
		f.severity, f.status = sometimes(like.severity), sometimes(like.status)
		if f.status == "" {
			f.resolved = pick(w, "", "true", "false")
		}
	}
	return f
}

func (f filter) matches(r *record) bool {
	is := func(wanted, actual string) bool { return wanted == "" || wanted == actual }
	hasSeries := slices.ContainsFunc(r.readings, func(x reading) bool {
		fragment, series, _ := strings.Cut(x.series, ".")
		return is(f.fragment, fragment) && is(f.series, series)
	})
	return r.kind == f.kind && is(f.source, r.source) && is(f.typ, r.typ) && r.time.min >= f.from && (f.to == 0 || r.time.min < f.to) &&
		(hasSeries || r.kind != measurements) && is(f.note, r.note) &&
		is(f.severity, r.severity) && is(f.status, r.status) && is(f.resolved, fmt.Sprint(r.status == cleared))
}

// path returns the address of the list. It ends so that a parameter can be appended.
func (f filter) path() string { return f.pathWith(formatTime) }

func (f filter) pathWith(showTime func(int64) string) string {
	text := f.kind.path + "?"
	add := func(name, value string, given bool) {
		if given {
			text += name + "=" + value + "&"
		}
	}
	for _, p := range [][2]string{
		{"source", f.source}, {"type", f.typ}, {"valueFragmentType", f.fragment}, {"valueFragmentSeries", f.series},
		{"fragmentValue", f.note}, {"severity", f.severity}, {"status", f.status}, {"resolved", f.resolved},
	} {
		add(p[0], p[1], p[1] != "")
	}
	add("fragmentType", "note", f.note != "")
	add("dateFrom", showTime(f.from), f.from != 0)
	add("dateTo", showTime(f.to), f.to != 0)
	return text
}

// selected returns the visible records of a tenant that a filter selects.
func (t *tenant) selected(f filter) []*record {
	return slices.DeleteFunc(t.visible(f.kind), func(r *record) bool { return !f.matches(r) })
}

// parseRecord reads a measurement, an event or an alarm that a tenant got from the API.
func (w *world) parseRecord(t *tenant, k *kind, item map[string]any) *record {
	text := func(in map[string]any, name string) string {
		s, _ := in[name].(string)
		return s
	}
	source, _ := item["source"].(map[string]any)
	count, _ := item["count"].(float64)
	r := &record{
		kind: k, id: text(item, "id"), source: text(source, "id"), typ: text(item, "type"), time: exactly(w.parseTime(text(item, "time"))),
		text: text(item, "text"), note: text(item, "note"), severity: text(item, "severity"), status: text(item, "status"), count: exactly(int64(count)),
	}
	if at := text(item, "deviceTime"); at != "" && k != alarms {
		r.deviceTime = w.parseTime(at)
	}
	for fragment, member := range item {
		members, _ := member.(map[string]any)
		for name, member := range members {
			series, _ := member.(map[string]any)
			if number, ok := series["value"].(float64); ok {
				r.readings = append(r.readings, reading{fragment + "." + name, number, text(series, "unit")})
			}
		}
	}
	sortReadings(r.readings)
	if k != measurements {
		w.checkSourceName(t, r.source, text(source, "name"))
	}
	return r
}

// checkSourceName makes sure that data has the name of its source, unless another tenant has that now.
func (w *world) checkSourceName(t *tenant, source, name string) {
	for _, o := range w.objects {
		if o.id == source && (o.tenant == t) != (o.name == name) && o.tenant != nil {
			w.failf("%s sees the name %q for %s, which is %q in %s", t.name, name, source, o.name, o.tenant.name)
		}
	}
}

// page is one answer of a list.
type page struct {
	Next       string
	Statistics struct{ TotalElements, TotalPages *int }

	Measurements, Events, Alarms []map[string]any
}

// readList reads all pages of a list, by their links or by their numbers. It checks the size
// of each page and the totals.
func (w *world) readList(t *tenant, k *kind, path string, pageSize int, byNumber bool) []*record {
	list, first := w.readPages(t, k, path, "&withTotalElements=true&withTotalPages=true", pageSize, byNumber)
	s := first.Statistics
	if s.TotalElements == nil || s.TotalPages == nil || *s.TotalElements != len(list) || max(1, *s.TotalPages) != max(1, (len(list)+pageSize-1)/pageSize) {
		totals, _ := json.Marshal(s)
		w.failf("%s: GET %s lists %d %s, but its totals are %s", t.name, path, len(list), k.name, totals)
	}
	return list
}

// readPages is readList without the check of the totals. The first request ends with extra.
func (w *world) readPages(t *tenant, k *kind, path, extra string, pageSize int, byNumber bool) (list []*record, first page) {
	path += fmt.Sprintf("pageSize=%d", pageSize)
	for number, next := 1, path+extra; next != ""; number++ {
		p := decode[page](w, w.call(t, http.MethodGet, next, nil).Body)
		if number == 1 {
			first = p
		}
		items := slices.Concat(p.Measurements, p.Events, p.Alarms)
		if len(items) > pageSize || len(list) != (number-1)*pageSize && len(items) > 0 || number > 5000 {
			w.failf("%s: GET %s: page %d has %d items, after %d on the pages before", t.name, path, number, len(items), len(list))
		}
		for _, item := range items {
			list = append(list, w.parseRecord(t, k, item))
		}
		if next = p.Next; byNumber && next != "" {
			next = fmt.Sprintf("%s&currentPage=%d", path, number+1)
		}
	}
	return list, first
}

// withoutLifecycle drops the events of registrations, which the model does not have. A tenant
// may see only those that belong to its data.
func (w *world) withoutLifecycle(t *tenant, list []*record) []*record {
	return slices.DeleteFunc(list, func(r *record) bool {
		return r.kind == events && strings.HasPrefix(r.typ, "c8y_LWM2M") &&
			slices.ContainsFunc(t.registrations[r.source], func(s span) bool { return s.contains(r.time) })
	})
}

func (t *tenant) owns(m *model, source string) bool {
	return slices.ContainsFunc(m.objects, func(o *object) bool { return o.id == source && o.tenant == t })
}

func (w *world) checkOrder(t *tenant, path string, list []*record, newestFirst bool) {
	for i := 1; i < len(list); i++ {
		if order := cmp.Compare(list[i-1].time.min, list[i].time.min); order != 0 && (order > 0) != newestFirst {
			w.failf("%s: GET %s has the %s before the %s", t.name, path, w.showRecord(list[i-1]), w.showRecord(list[i]))
		}
	}
}

// match pairs each record of a list with one of the model, and fails unless all but optional
// ones have a partner. Records whose ID the model knows are paired by it.
func (w *world) match(t *tenant, path string, shown, wanted []*record) (partners map[*record]*record) {
	partners = make(map[*record]*record, len(wanted))
	byID, byContent := make(map[string]*record, len(wanted)), map[string][]*record{}
	for _, r := range wanted {
		if r.id != "" {
			byID[r.id] = r
		} else {
			byContent[r.content()] = append(byContent[r.content()], r)
		}
	}
	var differences []string
	listed := make(map[string]bool, len(shown))
	for _, s := range shown {
		candidates := []*record{byID[s.id]}
		if candidates[0] == nil {
			candidates = byContent[s.content()]
		}
		var best *record
		for _, r := range candidates {
			if partners[r] == nil && r.accepts(s) && (best == nil || best.optional && !r.optional) {
				best = r
			}
		}
		switch {
		case listed[s.id]:
			differences = append(differences, "has the ID twice: "+w.showRecord(s))
		case best == nil:
			differences = append(differences, "should not have the "+w.showRecord(s))
		default:
			partners[best] = s
		}
		listed[s.id] = true
	}
	differences = differences[:min(len(differences), 5)]
	for _, r := range wanted {
		if partners[r] == nil && !r.optional && len(differences) < 10 {
			differences = append(differences, "lacks the "+w.showRecord(r))
		}
	}
	if len(differences) > 0 {
		w.failf("%s: GET %s\n  %s", t.name, path, strings.Join(differences, "\n  "))
	}
	return partners
}

// compareTenant compares the three whole lists of a tenant with the model. The model learns
// IDs, server times, and which optional records exist.
func (w *world) compareTenant(t *tenant) {
	t.markExpired()
	for _, k := range kinds {
		path := filter{kind: k}.path()
		if k == measurements { // without totals, the newest come from an index
			path := path + "revert=true&"
			newest, _ := w.readPages(t, k, path, "", 100, false)
			w.checkOrder(t, path, newest, true)
			w.match(t, path, newest, t.visible(k))
		}
		shown := w.readList(t, k, path, 2000, false)
		w.checkOrder(t, path, shown, k != measurements)
		partners := w.match(t, path, w.withoutLifecycle(t, shown), t.visible(k))
		t.remove(func(r *record) bool { return r.kind == k && partners[r] == nil && !t.expired(r) })
		for _, r := range t.records {
			if s := partners[r]; s != nil {
				r.id, r.time, r.count, r.optional = s.id, s.time, s.count, false
			}
		}
	}
}

// askList compares a filtered list in small pages with the model.
func (w *world) askList(t *tenant, like *record) {
	f := w.newFilter(like)
	wanted := t.selected(f)
	if !w.knowsSource(t, f) {
		return
	}
	path, newestFirst := f.path(), f.kind != measurements
	if w.oneIn(2) {
		path, newestFirst = path+"revert=true&", !newestFirst
	}
	pageSize := 1 + w.rand.IntN(4) + len(wanted)/6
	shown := w.readList(t, f.kind, path, pageSize, w.oneIn(3))
	path += fmt.Sprint("pageSize=", pageSize)
	w.checkOrder(t, path, shown, newestFirst)
	w.match(t, path, w.withoutLifecycle(t, shown), wanted)
	if f.kind == alarms {
		path := strings.Replace(f.path(), "?", "/count?", 1)
		if count := decode[int](w, w.call(t, http.MethodGet, path, nil).Body); count != len(wanted) {
			w.failf("%s: GET %s is %d, want %d", t.name, path, count, len(wanted))
		}
	}
}

// knowsSource reports whether a tenant can ask for the source of a filter. It must be able to
// if it has the object or data of it. Otherwise the node may answer 404.
func (w *world) knowsSource(t *tenant, f filter) bool {
	return f.source == "" || t.owns(w.model, f.source) || len(t.selected(filter{kind: f.kind, source: f.source})) > 0 ||
		w.expect(t, http.MethodGet, f.path(), nil, http.StatusOK, http.StatusNotFound).Status == http.StatusOK
}

// askByID asks for a record that may be another tenant's, hidden or deleted.
func (w *world) askByID(t *tenant, r *record) {
	path, wanted := r.kind.path+"/"+r.id, slices.DeleteFunc(t.visible(r.kind), func(own *record) bool { return own.id != r.id })
	var shown []*record
	if reply := w.expect(t, http.MethodGet, path, nil, http.StatusOK, http.StatusNotFound); reply.Status == http.StatusOK {
		shown = append(shown, w.parseRecord(t, r.kind, decode[map[string]any](w, reply.Body)))
	}
	w.match(t, path, shown, wanted)
}
