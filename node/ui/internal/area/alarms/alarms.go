package ui

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/internal/domain/alarmrule"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/alarms"] = page{show: withDeviceHeader("alarms", showAlarms), actions: map[string]formAction{
		"ack": setAlarmStatus("ACKNOWLEDGED"), "reopen": setAlarmStatus("ACTIVE"), "clear": setAlarmStatus("CLEARED"), "ackall": acknowledgeAll,
	}}
	deviceTabs.add(menuItem{order: 30, name: "Alarms", address: "alarms", needs: access.DataRead})
}

// rowsPerList is the page size of the lists of operations, alarms and messages.
const rowsPerList = 50

// alarmsPage lists the open and the cleared alarms of a device.
type alarmsPage struct {
	Top       *deviceHeader
	Sentence  string
	Open      []alarmRow
	MoreOpen  bool // there are more open alarms than the page shows
	Past      []alarmRow
	Next      string // link to older cleared alarms
	New       int    // number of alarms raised since the page was loaded
	CanChange bool
	Active    bool // at least one alarm is not acknowledged

	shelves shelfFinder
}

// alarmRow is an alarm as a list shows it.
type alarmRow struct {
	ID, Text, Type string
	Severity       state
	Status         string
	Count          int64
	First, Last    words.Moment
	MappingAddress string // link to the mapping that the alarm is about
	MappingLabel   string
	Campaign       pageLink // link to the campaign whose pause has raised it
	RuleLinks      []pageLink
	Latest         string // the newest value of a mapping's alarm
	LatestAt       words.Moment
	ShelvedUntil   words.Moment // zero unless its rule is shelved for the device
}

// severities holds the look of each alarm severity.
var severities = map[string]state{
	"CRITICAL": {Icon: "s-failed", Kind: "bad", Word: "Critical"}, "MAJOR": {Icon: "s-late", Kind: "late", Word: "Major"},
	"MINOR": {Icon: "s-unknown", Kind: "late", Word: "Minor"}, "WARNING": {Icon: "s-note", Kind: "idle", Word: "Warning"},
}

// alarm is an alarm as the API returns it.
type alarm struct {
	ID, Type, Text, Severity, Status        string
	Count                                   int64
	Time, FirstOccurrenceTime, CreationTime time.Time
	LastUpdated                             time.Time
	ResourcePath                            string
	Source                                  struct{ ID, Name string }
	Latest                                  struct {
		Path, Time string // users can write anything here
		Value      json.RawMessage
	} `json:"dormouse_Latest"`
}

// mappedPath returns the resource whose mapping has raised the alarm, or "".
func (a *alarm) mappedPath() string {
	if strings.HasPrefix(a.Type, "c8y_LWM2M") || strings.HasPrefix(a.Type, "dormouse_") { // the server's own alarms name resources too
		return a.Latest.Path
	}
	return cmp.Or(a.Latest.Path, a.ResourcePath)
}

// loadTime returns when the browser loaded the page. Lists only count the rows that are newer, so
// that rows do not move while the user reads them.
func (v *visit) loadTime() time.Time {
	q := v.URL.Query()
	if streamOf(v.Request) != nil {
		if at, err := time.Parse(time.RFC3339Nano, q.Get("loaded")); err == nil {
			return at
		}
	}
	q.Set("loaded", v.clock.Now.UTC().Format(time.RFC3339Nano)) // the stream's URL inherits it
	v.URL.RawQuery = q.Encode()
	return v.clock.Now
}

// showAlarms lists a device's alarms. While the page is open, new alarms are only counted and
// cleared ones stay in place, so that no row moves.
func showAlarms(v *visit, top *deviceHeader) (view, error) {
	p := &alarmsPage{Top: top, CanChange: v.can(access.DataWrite)}
	after := v.URL.Query().Get("after")
	since := v.loadTime()
	open, more, err := getListPage[alarm](v, platform.AlarmsPath, platform.AlarmsList, url.Values{"source": {top.Device.ID}, "resolved": {"false"}, "pageSize": {"50"}})
	if err != nil {
		return view{}, err
	}
	q := nonEmptyQuery("source", top.Device.ID, "resolved", "true", "pageSize", "50", "cursor", after)
	past, next, err := getListPage[alarm](v, platform.AlarmsPath, platform.AlarmsList, q)
	if err != nil {
		return view{}, err
	}
	p.MoreOpen = more != ""
	if next != "" {
		p.Next = "?" + url.Values{"after": {next}}.Encode()
	}
	for _, a := range open {
		if a.CreationTime.After(since) {
			p.New++
			continue
		}
		p.Active = p.Active || a.Status == "ACTIVE"
		p.Open = append(p.Open, p.newRow(v, &a))
	}
	for _, a := range past {
		row := p.newRow(v, &a)
		if a.LastUpdated.After(since) { // just cleared: the row stays among the open ones
			p.Open = append(p.Open, row)
			continue
		}
		p.Past = append(p.Past, row)
	}
	p.Sentence = alarmSentence(len(open), p.MoreOpen)
	return view{template: "alarms", title: "Alarms, " + top.Device.Name, section: "devices", data: p}, nil
}

// alarmSentence says how many alarms are open. If more is set, there are more than n.
func alarmSentence(n int, more bool) string {
	switch {
	case n == 0:
		return "No open alarms"
	case more:
		return "More than " + words.Count(int64(n), "open alarm")
	}
	return words.Count(int64(n), "open alarm")
}

// newRow builds the row of an alarm. An alarm about a mapping gets a link to that mapping.
func (p *alarmsPage) newRow(v *visit, a *alarm) alarmRow {
	r := newAlarmRow(v, a, &p.shelves)
	if path, is := mappingAlarmPath(a.Type); is && v.can(access.ProtocolRead) {
		r.MappingAddress, r.MappingLabel = v.mappingLink(path, p.Top.Device)
	}
	return r
}

func newAlarmRow(v *visit, a *alarm, shelves *shelfFinder) alarmRow {
	c := v.clock
	r := alarmRow{ID: a.ID, Text: withInstance(a.Text, a.ResourcePath), Type: a.Type, Severity: severities[a.Severity], Status: a.Status, Count: a.Count, Last: c.Moment(a.Time)}
	r.First, r.ShelvedUntil = r.Last, c.Moment(shelves.shelvedUntil(v, a))
	if !a.FirstOccurrenceTime.IsZero() {
		r.First = c.Moment(a.FirstOccurrenceTime)
	}
	if at, err := time.Parse(time.RFC3339, a.Latest.Time); err == nil && a.Status != "CLEARED" {
		r.Latest, r.LatestAt = clipForSentence(valueText(a.Latest.Value)), c.Moment(at)
		if a.ResourcePath != "" && a.Latest.Path != a.ResourcePath {
			r.Latest = withInstance(r.Latest, a.Latest.Path)
		}
	}
	r.Campaign, r.RuleLinks = v.pausedCampaignLink(a.Type), v.ruleLinks(a)
	return r
}

// ruleLinks lead from an alarm to its rule, or from a mapping's alarm to the form of a new one.
func (v *visit) ruleLinks(a *alarm) (links []pageLink) {
	rule, _ := ruleOfAlarm(a.Type)
	shelve := "/shelve?device=" + a.Source.ID
	if name, isFlood := strings.CutPrefix(a.Type, alarmrule.FloodPrefix); isFlood {
		rule, shelve = name, "/shelve"
	}
	if rule != "" && v.can(dataNeeds) {
		links = append(links, pageLink{"Open the rule", alarmRuleAddress(rule)})
	}
	if rule != "" && v.can(shelveNeeds) && a.Status != "CLEARED" {
		links = append(links, pageLink{"Shelve…", alarmRuleAddress(rule) + shelve})
	}
	if a.mappedPath() != "" && v.can(ruleChangeNeeds) && v.alarmRuleObstacle() == "" {
		links = append(links, pageLink{"Make this a rule", alarmRulesAddress + "/_new?alarm=" + a.ID})
	}
	return links
}

// withInstance says which of a device's sensors the text of an alarm is about. path is that of the value, or "" if
// the device has only one of its kind.
func withInstance(text, path string) string {
	p, err := lwm2m.ParsePath(path)
	switch {
	case err != nil, p.Len() < 3, strings.Contains(text, path):
		return text
	case p.IsResourceInstance():
		return text + " (instance " + strconv.Itoa(int(p.Instance())) + ", entry " + strconv.Itoa(int(p.ResourceInstance())) + ")"
	}
	return text + " (instance " + strconv.Itoa(int(p.Instance())) + ")"
}

// withResource appends the resource path to the text of an event, unless the text already
// contains it.
func withResource(text, path string) string {
	if strings.Contains(text, path) {
		return text
	}
	return text + " (" + path + ")"
}

// mappingAlarmPath returns the resource path in the type of an alarm about a missing or failed
// mapping. For other alarms the second result is false.
func mappingAlarmPath(alarmType string) (path string, is bool) {
	if path, is = strings.CutPrefix(alarmType, mapping.NoMappingFound); is {
		return path, true
	}
	return strings.CutPrefix(alarmType, mapping.MappingFailed)
}

// mappingLink returns a link to the mapping of a resource. If the object has no device type, it
// links to the upload of types.
func (v *visit) mappingLink(path string, d *device) (address, label string) {
	part := strings.Split(path+"///", "/") // padded, so that indexing a short path cannot panic
	object, resource := part[1], part[3]
	t, err := v.typeOfObject(object, d)
	if err != nil {
		return Root + "types", "Upload the device type for object " + object
	}
	id, _ := strconv.Atoi(resource) // the page chooses another if it has none of that ID
	return mappingAddress(t.ObjectID, t.Version, id), "Edit the mapping in the device type"
}

// typeOfObject reads the device type of an object, in the version that a device lists.
func (v *visit) typeOfObject(object string, d *device) (found deviceType, err error) {
	q := url.Values{}
	for _, t := range parseRegisteredObjects(d.Registration.Objects) {
		if t.Version != "" && object == strconv.Itoa(t.Object) {
			q.Set("version", t.Version)
		}
	}
	err = v.get(backend.ProtocolsPath+"/"+url.PathEscape(object), q, &found)
	return found, err
}

// setAlarmStatus returns the action that gives one alarm the status.
func setAlarmStatus(status string) formAction {
	return func(v *visit) (string, error) {
		return "", v.do(http.MethodPut, platform.AlarmsPath+"/"+url.PathEscape(v.PostFormValue("id")), map[string]string{"status": status}, nil)
	}
}

// acknowledgeAll acknowledges all active alarms of the device.
func acknowledgeAll(v *visit) (string, error) {
	q := url.Values{"source": {v.PathValue("id")}, "status": {"ACTIVE"}}
	return "", v.do(http.MethodPut, platform.AlarmsPath+"?"+q.Encode(), map[string]string{"status": "ACKNOWLEDGED"}, nil)
}
