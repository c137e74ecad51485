package datamodel

import (
	"bytes"
	"encoding/csv"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"
)

// This file compares what the node derives from records: series, tables and counts.

// compareLines fails unless two lists have the same lines, in any order.
func (w *world) compareLines(t *tenant, path string, shown, wanted []string) {
	surplus := map[string]int{}
	for _, line := range shown {
		surplus[line]++
	}
	for _, line := range wanted {
		surplus[line]--
	}
	var differences []string
	for _, line := range slices.Sorted(maps.Keys(surplus)) {
		if n := surplus[line]; n > 0 {
			differences = append(differences, "should not have "+line)
		} else if n < 0 {
			differences = append(differences, "lacks "+line)
		}
	}
	if len(differences) > 0 {
		w.failf("%s: GET %s\n  %s", t.name, path, strings.Join(differences[:min(len(differences), 10)], "\n  "))
	}
}

// askCSV compares the table of some measurements with the model.
func (w *world) askCSV(t *tenant, like *record) {
	f := w.newFilter(like)
	if !w.knowsSource(t, f) {
		return
	}
	reply, err := w.request(t, http.MethodGet, f.path(), nil, "Accept", "text/csv")
	w.check(err)
	rows, err := csv.NewReader(bytes.NewReader(reply.Body)).ReadAll()
	if err != nil || len(rows) == 0 || strings.Join(rows[0], ",") != "time,source,device_name,fragment.series,value,unit,endpoint,type,device_time" {
		w.failf("%s: GET %s as CSV: status %d, %v: %.300s", t.name, f.path(), reply.Status, err, reply.Body)
	}
	var shown, wanted []string
	for _, row := range rows[1:] {
		w.checkSourceName(t, row[1], row[2])
		shown = append(shown, strings.Join(slices.Delete(row[:6], 2, 3), ","))
	}
	for _, r := range t.selected(f) {
		for _, x := range r.readings {
			wanted = append(wanted, strings.Join([]string{formatTime(r.time.min), r.source, x.series, strconv.FormatFloat(x.value, 'f', -1, 64), x.unit}, ","))
		}
	}
	w.compareLines(t, f.path()+"format=csv", shown, wanted)
}

// aggregation is a way to ask for series.
type aggregation struct {
	parameters string
	start      func(ms int64) int64 // of the interval that has a time
	withSums   bool
}

const allFunctions = "&aggregationFunction=min&aggregationFunction=max&aggregationFunction=sum&aggregationFunction=count"

var (
	aggregations = []aggregation{
		{"", func(ms int64) int64 { return ms }, false},
		{"aggregationType=HOURLY", func(ms int64) int64 { return ms - ms%hour }, false},
		{"aggregationInterval=1m" + allFunctions, func(ms int64) int64 { return ms - ms%minute }, true},
		{"aggregationInterval=1d" + allFunctions, func(ms int64) int64 { return ms - ms%day }, true},
	}
	daysInTokyo = aggregation{"timeZone=Asia/Tokyo&aggregationInterval=1d" + allFunctions, func(ms int64) int64 { return ms - (ms+9*hour)%day }, true}
)

// cell is the aggregate of one series in one interval.
type cell struct{ Min, Max, Sum, Count float64 }

// askSeries compares the series of a source with the model.
func (w *world) askSeries(t *tenant, like *record, by aggregation) {
	f := w.newFilter(like)
	f = filter{kind: measurements, source: like.source, from: max(f.from, w.start-1000*day), to: f.to}
	if f.to == 0 {
		f.to = time.Now().UnixMilli() + day
	}
	if !w.knowsSource(t, f) {
		return
	}
	path, only := strings.Replace(f.path(), "?", "/series?", 1), pick(w, "", pick(w, like.readings...).series)
	if only != "" {
		path += "series=" + only + "&"
	}
	path += by.parameters
	table := decode[struct {
		Values    map[string][]*cell
		Series    []struct{ Type, Name, Unit string }
		Truncated bool
	}](w, w.call(t, http.MethodGet, path, nil).Body)
	var names, shown []string
	for _, s := range table.Series {
		names = append(names, s.Type+"."+s.Name)
	}
	var columns []string
	for i, s := range table.Series {
		columns = append(columns, names[i]+" in "+s.Unit)
	}
	if len(slices.Compact(slices.Sorted(slices.Values(columns)))) != len(columns) {
		w.failf("%s: GET %s repeats a column: %v", t.name, path, columns)
	}
	w.checkSeriesNames(t, path, f.source, slices.Compact(slices.Sorted(slices.Values(names))))
	for i, s := range table.Series {
		if units := newestUnits(t.selected(f), names[i]); len(units) > 0 && slices.Index(names, names[i]) == i && !slices.Contains(units, s.Unit) {
			w.failf("%s: GET %s has the unit %q for %s, want %q", t.name, path, s.Unit, names[i], units)
		}
	}
	for at, row := range table.Values {
		if len(row) != len(names) || table.Truncated {
			w.failf("%s: GET %s has %d cells for %d series, truncated: %v", t.name, path, len(row), len(names), table.Truncated)
		}
		for i, c := range row {
			if c != nil {
				shown = append(shown, fmt.Sprintf("%s at %s %+v", columns[i], formatTime(w.parseTime(at)), *c))
			}
		}
	}
	w.compareLines(t, path, shown, by.aggregate(t.selected(f), only))
}

// aggregate returns a line for each series and interval of some measurements.
func (by aggregation) aggregate(list []*record, only string) (lines []string) {
	numbers := map[string][]float64{}
	for _, r := range list {
		for _, x := range r.readings {
			if only == "" || only == x.series {
				key := x.series + " in " + x.unit + " at " + formatTime(by.start(r.time.min))
				numbers[key] = append(numbers[key], x.value)
			}
		}
	}
	for key, values := range numbers {
		c := cell{Min: slices.Min(values), Max: slices.Max(values)}
		for _, v := range values {
			if by.withSums {
				c.Sum, c.Count = c.Sum+v, c.Count+1
			}
		}
		lines = append(lines, fmt.Sprintf("%s %+v", key, c))
	}
	return lines
}

// newestUnits returns the units of the values of a series that have its latest time.
func newestUnits(list []*record, series string) (units []string) {
	var latest int64
	for _, r := range list {
		for _, x := range r.readings {
			if x.series == series && r.time.min > latest {
				latest, units = r.time.min, nil
			}
			if x.series == series && r.time.min == latest {
				units = append(units, x.unit)
			}
		}
	}
	return units
}

// checkSeriesNames makes sure that a source has had each series in this tenant, and that none
// is named twice.
func (w *world) checkSeriesNames(t *tenant, path, source string, names []string) {
	for i, name := range names {
		if !t.measured[sourceSeries{source, name}] || slices.Index(names, name) != i {
			w.failf("%s: GET %s should not have %s in %v", t.name, path, name, names)
		}
	}
}

func (w *world) askDaysInTokyo() {
	if t, r := w.pickRecord(measurements); r != nil {
		w.askSeries(t, r, daysInTokyo)
	}
}

// askObject compares what a tenant sees of an object: nothing, unless it has the object.
func (w *world) askObject(t *tenant, o *object) {
	path := inventoryPath + "/" + o.id
	if o.tenant != t {
		w.expect(t, http.MethodGet, path, nil, http.StatusNotFound)
		return
	}
	counts := decode[struct {
		Alarms map[string]int `json:"c8y_ActiveAlarmsStatus"`
	}](w, w.call(t, http.MethodGet, path, nil).Body).Alarms
	for _, severity := range severities {
		open := t.selected(filter{kind: alarms, source: o.id, severity: severity, resolved: "false"})
		if counts[strings.ToLower(severity)] != len(open) {
			w.failf("%s: GET %s counts the alarms %v, want %d %s", t.name, path, counts, len(open), severity)
		}
	}
	w.askSupportedSeries(t, o)
	if o.isDevice {
		w.askLastValues(t, o)
	}
}

// askSupportedSeries wants the series of all visible measurements. Those of deleted ones may stay.
func (w *world) askSupportedSeries(t *tenant, o *object) {
	path := inventoryPath + "/" + o.id + "/supportedSeries"
	names := decode[map[string][]string](w, w.call(t, http.MethodGet, path, nil).Body)["c8y_SupportedSeries"]
	w.checkSeriesNames(t, path, o.id, names)
	for _, r := range t.selected(filter{kind: measurements, source: o.id}) {
		for _, x := range r.readings {
			if !slices.Contains(names, x.series) {
				w.failf("%s: GET %s lacks %s in %v", t.name, path, x.series, names)
			}
		}
	}
}

// askLastValues wants no value of an earlier device with that name, and the newest value of
// each resource that has a rule.
func (w *world) askLastValues(t *tenant, o *object) {
	path := agentPath + "/devices/" + o.id + "/values"
	shown, reported := map[string]float64{}, map[string]bool{}
	for p := range o.device.reported {
		reported[p.String()] = true
	}
	for _, v := range decode[struct {
		Values []struct {
			Path  string
			Value float64
		}
	}](w, w.call(t, http.MethodGet, path, nil).Body).Values {
		if shown[v.Path] = v.Value; !reported[v.Path] {
			w.failf("%s: GET %s should not have %s=%v", t.name, path, v.Path, v.Value)
		}
	}
	for p, v := range o.device.newest {
		if shown[p.String()] != v.number {
			w.failf("%s: GET %s has %s=%v, want %v", t.name, path, p, shown[p.String()], v.number)
		}
	}
}

// askQuestions asks random questions about records that exist or once did. Any tenant may ask them.
func (w *world) askQuestions() {
	for _, k := range kinds {
		owner, like := w.pickRecord(k)
		if like == nil {
			continue
		}
		w.seen = append(w.seen, like)
		w.askList(owner, like)
		w.askByID(owner, like)
	}
	if len(w.seen) > 0 {
		t, like := pick(w, w.tenants...), pick(w, w.seen...)
		w.askList(t, like)
		w.askByID(t, like)
		if like.kind == measurements {
			w.askSeries(t, like, pick(w, aggregations...))
			w.askCSV(t, like)
		}
	}
	if owner, like := w.pickRecord(measurements); like != nil {
		w.askSeries(owner, like, pick(w, aggregations...))
		w.askCSV(owner, like)
	}
	if o := pick(w, w.objects...); o.id != "" {
		for _, t := range w.tenants {
			w.askObject(t, o)
		}
	}
}
