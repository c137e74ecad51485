package ui

import (
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/alarms"] = page{show: showAlarms, acts: map[string]act{
		"ack": alarmTo("ACKNOWLEDGED"), "reopen": alarmTo("ACTIVE"), "clear": alarmTo("CLEARED"), "ackall": acknowledgeAll,
	}}
	deviceTabs.add(menuItem{order: 30, name: "Alarms", address: "alarms", needs: access.DataRead})
}

// perList is how many rows the lists of a device have at first.
const perList = 50

// alarmsPage is what is wrong with a device, and what was.
type alarmsPage struct {
	Top       *deviceTop
	Sentence  string
	Open      []alarmRow
	MoreOpen  bool // than are shown
	Past      []alarmRow
	Next      string // further ones of the past
	New       int    // since the page was loaded
	CanChange bool
	Active    bool // one is not acknowledged
}

// alarmRow is an alarm.
type alarmRow struct {
	ID, Text, Type string
	Severity       state
	Status         string
	Count          int64
	First, Last    words.Moment
	Mend           string // address of the resource whose mapping it is about
	MendBy         string
}

// severities have an outline each.
var severities = map[string]state{
	"CRITICAL": {Icon: "s-failed", Kind: "bad", Word: "Critical"}, "MAJOR": {Icon: "s-late", Kind: "late", Word: "Major"},
	"MINOR": {Icon: "s-unknown", Kind: "late", Word: "Minor"}, "WARNING": {Icon: "s-note", Kind: "idle", Word: "Warning"},
}

// alarm is one as the API tells it.
type alarm struct {
	ID, Type, Text, Severity, Status        string
	Count                                   int64
	Time, FirstOccurrenceTime, CreationTime time.Time
	LastUpdated                             time.Time
	ResourcePath                            string
}

// loaded is when the page was written that a stream keeps fresh: rows that came later are
// counted, and do not move those that somebody reads.
func (v *visit) loaded() time.Time {
	q := v.URL.Query()
	if partsOf(v.Request) != nil {
		if at, err := time.Parse(time.RFC3339Nano, q.Get("loaded")); err == nil {
			return at
		}
	}
	q.Set("loaded", v.clock.Now.UTC().Format(time.RFC3339Nano)) // in the address of the stream
	v.URL.RawQuery = q.Encode()
	return v.clock.Now
}

func showAlarms(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "alarms")
	if err != nil {
		return view{}, err
	}
	p := &alarmsPage{Top: top, CanChange: v.can(access.DataWrite)}
	after := v.URL.Query().Get("after")
	since := v.loaded()
	open, more, err := listed[alarm](v, platform.AlarmsPath, platform.AlarmsList, url.Values{"source": {top.Device.ID}, "resolved": {"false"}, "pageSize": {"50"}})
	if err != nil {
		return view{}, err
	}
	q := url.Values{"source": {top.Device.ID}, "resolved": {"true"}, "pageSize": {"50"}}
	if after != "" {
		q.Set("cursor", after)
	}
	past, next, err := listed[alarm](v, platform.AlarmsPath, platform.AlarmsList, q)
	if err != nil {
		return view{}, err
	}
	if p.MoreOpen = more != ""; next != "" {
		p.Next = "?" + url.Values{"after": {next}}.Encode()
	}
	for _, a := range open {
		if a.CreationTime.After(since) {
			p.New++
			continue
		}
		p.Active = p.Active || a.Status == "ACTIVE"
		p.Open = append(p.Open, p.row(v, &a))
	}
	for _, a := range past {
		row := p.row(v, &a)
		if a.LastUpdated.After(since) { // it stays where it was read
			p.Open = append(p.Open, row)
			continue
		}
		p.Past = append(p.Past, row)
	}
	p.Sentence = alarmSentence(len(open), p.MoreOpen)
	return view{template: "alarms", title: "Alarms, " + top.Device.Name, section: "devices", data: p}, nil
}

// alarmSentence is how many are open.
func alarmSentence(n int, more bool) string {
	switch {
	case n == 0:
		return "No open alarm"
	case more:
		return "More than " + words.Count(int64(n), "open alarm")
	}
	return words.Count(int64(n), "open alarm")
}

func (p *alarmsPage) row(v *visit, a *alarm) alarmRow {
	r := alarmRowOf(a, v.clock)
	if path, is := mappingPath(a.Type); is && v.can(access.ProtocolRead) {
		r.Mend, r.MendBy = v.mend(path, p.Top.Device)
	}
	return r
}

func alarmRowOf(a *alarm, c words.Clock) alarmRow {
	r := alarmRow{ID: a.ID, Text: withResource(a.Text, a.ResourcePath), Type: a.Type, Severity: severities[a.Severity], Status: a.Status, Count: a.Count, Last: c.Moment(a.Time)}
	if r.First = r.Last; !a.FirstOccurrenceTime.IsZero() {
		r.First = c.Moment(a.FirstOccurrenceTime)
	}
	return r
}

// withResource adds to the text of an alarm or event which instance caused it, unless it says so.
func withResource(text, path string) string {
	if strings.Contains(text, path) {
		return text
	}
	return text + " (" + path + ")"
}

// mappingPath is the resource whose mapping an alarm of that type is about.
func mappingPath(alarmType string) (path string, is bool) {
	if path, is = strings.CutPrefix(alarmType, mapping.NoMappingFound); is {
		return path, true
	}
	return strings.CutPrefix(alarmType, mapping.MappingFailed)
}

// mend is where a resource gets its mapping: in its type, or where types are uploaded.
func (v *visit) mend(path string, d *device) (address, by string) {
	part := strings.Split(path+"///", "/")
	object, resource := part[1], part[3]
	q := url.Values{}
	for _, t := range objectsOf(d.Registration.Objects) {
		if t.Version != "" && object == strconv.Itoa(t.Object) {
			q.Set("version", t.Version)
		}
	}
	var t measuredType
	if err := v.get(backend.ProtocolsPath+"/"+url.PathEscape(object), q, &t); err != nil {
		return Root + "types", "Upload the type of object " + object
	}
	return Root + "types/" + url.PathEscape(object) + "/" + t.Version + "#" + resource, "Mend it in its device type"
}

// alarmTo gives one alarm another status.
func alarmTo(status string) act {
	return func(v *visit) (string, error) {
		return "", v.ask(http.MethodPut, platform.AlarmsPath+"/"+url.PathEscape(v.PostFormValue("id")), map[string]string{"status": status}, nil)
	}
}

// acknowledgeAll takes note of all that are open.
func acknowledgeAll(v *visit) (string, error) {
	q := url.Values{"source": {v.PathValue("id")}, "status": {"ACTIVE"}}
	return "", v.ask(http.MethodPut, platform.AlarmsPath+"?"+q.Encode(), map[string]string{"status": "ACKNOWLEDGED"}, nil)
}
