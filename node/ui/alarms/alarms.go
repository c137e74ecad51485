package alarms

import (
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// alarmsPage lists the open and the cleared alarms of a device.
type alarmsPage struct {
	Top       *deviceview.Header
	Sentence  string
	Open      alarmRows
	NextOpen  string // link to older open alarms
	Past      alarmRows
	Next      string // link to older cleared alarms
	New       int    // number of alarms raised since the page was loaded
	CanChange bool
	Active    bool   // at least one alarm is not acknowledged, or other pages may have such an alarm
	AsOf      string // see formatAsOf

	shelves shelfFinder
}

// alarmRow is an alarm as a list shows it.
type alarmRow struct {
	ID, Text, Type string
	TypeName       string
	Severity       web.Look
	Status         string
	Count          int64
	First, Last    words.Moment
	MappingAddress string // link to the mapping that the alarm is about
	MappingLabel   string
	Campaign       web.Link // link to the campaign whose pause raised the alarm
	RuleLinks      []web.Link
	Latest         string // the most recent value, for an alarm that a mapping raised
	LatestAt       words.Moment
	ShelvedUntil   words.Moment // zero unless its rule is shelved for the device
	IsKept         bool         // the alarm has left the list; see keptRows
	IsWatched      bool         // the page warns if the alarm leaves the list
	Place          string       // the row's position and ID, as keptRows writes them
	KeptRows       string       // the value of web.Outcome.Rows after a change of this alarm

	// Only the list of all devices has these fields.
	Device     web.Link
	Attributes []deviceview.Attribute
}

// alarmRows is a table of alarms.
type alarmRows []alarmRow

// HasOpen reports whether any of the alarms is not cleared.
func (rows alarmRows) HasOpen() bool {
	return slices.ContainsFunc(rows, func(r alarmRow) bool { return r.Status != "CLEARED" })
}

// KeptPlaces returns the places of the rows that are kept.
func (rows alarmRows) KeptPlaces() string {
	var places []string
	for _, r := range rows {
		if r.IsKept {
			places = append(places, r.Place)
		}
	}
	return strings.Join(places, " ")
}

// showAlarms lists a device's alarms. While the page is open, new alarms are only counted and
// cleared ones stay in place, so that no row moves.
func showAlarms(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := &alarmsPage{Top: top, CanChange: v.CanInScope(access.DataWrite)}
	after := v.URL.Query().Get("after")
	since := v.LoadTime()
	p.AsOf = formatAsOf(since)
	afterOpen := v.URL.Query().Get("open")
	q := web.NonEmptyQuery("source", top.Device.ID, "resolved", "false", "pageSize", strconv.Itoa(web.RowsPerList),
		"cursor", afterOpen)
	open, more, err := web.GetListPage[platform.AlarmJSON](v, platform.AlarmsPath, platform.AlarmsList, q)
	if err != nil {
		return web.View{}, err
	}
	q = web.NonEmptyQuery("source", top.Device.ID, "resolved", "true", "pageSize", "50", "cursor", after)
	past, next, err := web.GetListPage[platform.AlarmJSON](v, platform.AlarmsPath, platform.AlarmsList, q)
	if err != nil {
		return web.View{}, err
	}
	isComplete := more == "" && afterOpen == ""
	p.Active = !isComplete
	if more != "" {
		p.NextOpen = "?" + url.Values{"open": {more}}.Encode()
	}
	if next != "" {
		p.Next = "?" + url.Values{"after": {next}}.Encode()
	}
	shown, kept := keepChangedAlarms(v, slices.Clone(open))
	for _, a := range shown {
		if a.Created.After(since) {
			p.New++
			continue
		}
		p.Active = p.Active || a.Status == "ACTIVE"
		row := p.newRow(v, &a)
		kept.place(&row, len(p.Open))
		p.Open = append(p.Open, row)
	}
	for _, a := range past {
		if kept.has(a.ID) {
			continue
		}
		row := p.newRow(v, &a)
		if a.Updated.After(since) { // just cleared: the row stays among the open ones
			p.Open = append(p.Open, row)
			continue
		}
		p.Past = append(p.Past, row)
	}
	p.Sentence = alarmSentence(len(open), !isComplete)
	return web.View{Template: "alarms", Title: "Alarms, " + top.Device.Name, Section: "devices", Data: p}, nil
}

// alarmSentence says how many alarms are open. If more is set, there are more than n.
func alarmSentence(n int, more bool) string {
	switch {
	case n == 0 && !more:
		return "No open alarms"
	case more:
		return "More than " + words.Count(int64(n), "open alarm")
	}
	return words.Count(int64(n), "open alarm")
}

// newRow builds the row of an alarm. An alarm about a mapping gets a link to that mapping.
func (p *alarmsPage) newRow(v *web.Visit, a *platform.AlarmJSON) alarmRow {
	r := newAlarmRow(v, a, &p.shelves)
	if path, is := mappingAlarmPath(a.Type); is && v.Can(access.ProtocolRead) {
		r.MappingAddress, r.MappingLabel = mappingLink(v, path, p.Top.Device)
	}
	return r
}

func newAlarmRow(v *web.Visit, a *platform.AlarmJSON, shelves *shelfFinder) alarmRow {
	c := v.Clock
	origin := originOf(a)
	r := alarmRow{
		ID: a.ID, Text: withInstance(c.LocalTimes(a.Text), origin.ResourcePath), Type: a.Type, Severity: web.SeverityLooks[a.Severity],
		Status: a.Status, Count: a.Count, Last: c.Moment(a.Time),
	}
	r.TypeName = fleetview.AlarmTypeName(a.Type)
	r.First = r.Last
	r.ShelvedUntil = c.Moment(shelves.shelvedUntil(v, a))
	if !a.First.IsZero() {
		r.First = c.Moment(a.First)
	}
	if at, err := time.Parse(time.RFC3339, origin.Latest.Time); err == nil && a.Status != "CLEARED" {
		r.Latest = words.ClipForSentence(words.ResourceText(origin.Latest.Value))
		r.LatestAt = c.Moment(at)
		if origin.ResourcePath != "" && origin.Latest.Path != origin.ResourcePath {
			r.Latest = withInstance(r.Latest, origin.Latest.Path)
		}
	}
	r.Campaign = campaignview.PausedLink(v, a.Type)
	r.RuleLinks = ruleLinks(v, a)
	return r
}

// ruleLinks returns the links to open or shelve the rule that raised an alarm. For an alarm that a mapping raised,
// it returns a link to the form that creates a rule from it.
func ruleLinks(v *web.Visit, a *platform.AlarmJSON) (links []web.Link) {
	rule, _ := fleetview.RuleOfAlarm(a.Type)
	shelve := "/shelve?device=" + a.Source.ID
	if name, isFlood := strings.CutPrefix(a.Type, alarmrule.FloodPrefix); isFlood {
		rule = name
		shelve = "/shelve"
	}
	if rule != "" && v.Can(web.DataPermissions) {
		links = append(links, web.Link{Name: "Open the rule", Address: alarmRuleAddress(rule)})
	}
	if rule != "" && v.Can(shelveNeeds) && a.Status != "CLEARED" {
		links = append(links, web.Link{Name: "Shelve…", Address: alarmRuleAddress(rule) + shelve})
	}
	if mappedPath(a) != "" && v.Can(ruleChangeNeeds) {
		links = append(links, web.Link{Name: "Make this a rule", Address: alarmRulesAddress + "/_new?alarm=" + a.ID})
	}
	return links
}

// withInstance appends the instance number to the text of an alarm, to identify which of the device's sensors it
// concerns. path is the path of the value, or "" if the device has only one such sensor.
func withInstance(text, path string) string {
	p, err := lwm2m.ParsePath(path)
	switch {
	case err != nil, p.Len() < 3, strings.Contains(text, path):
		return text
	case p.IsResourceInstance():
		return text + " (instance " + strconv.Itoa(int(p.Instance())) + ", entry " +
			strconv.Itoa(int(p.ResourceInstance())) + ")"
	}
	return text + " (instance " + strconv.Itoa(int(p.Instance())) + ")"
}

// mappingAlarmPath returns the resource path in the type of an alarm about a missing or failed
// mapping. For other alarms the second result is false.
func mappingAlarmPath(alarmType string) (path string, is bool) {
	path, is = strings.CutPrefix(alarmType, devicetype.NoMappingFound)
	if is {
		return path, true
	}
	return strings.CutPrefix(alarmType, devicetype.MappingFailed)
}

// mappingLink returns a link to the mapping of a resource. If the object has no device type, it
// links to the upload of types.
func mappingLink(v *web.Visit, path string, d *deviceview.Device) (address, label string) {
	part := strings.Split(path+"///", "/") // padded, so that indexing a short path cannot panic
	object := part[1]
	resource := part[3]
	t, err := typeOfObject(v, object, d)
	if err != nil {
		return web.Root + "types", "Upload the device type for object " + object
	}
	id, _ := strconv.Atoi(resource) // the page selects another resource if this ID does not exist
	return web.MappingURL(int(t.Object), t.Version, id), "Edit the mapping in the device type"
}

// typeOfObject loads the device type of an object, in the object version that the device registered.
func typeOfObject(v *web.Visit, object string, d *deviceview.Device) (found objectview.DeviceType, err error) {
	q := url.Values{}
	for _, t := range objectview.ParseRegisteredObjects(d.Registration.Objects) {
		if t.Version != "" && object == strconv.Itoa(t.Object) {
			q.Set("version", t.Version)
		}
	}
	err = v.Get(api.ProtocolsPath+"/"+url.PathEscape(object), q, &found)
	return found, err
}
