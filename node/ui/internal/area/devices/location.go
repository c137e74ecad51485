package ui

import (
	"encoding/json"
	"html/template"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/reading"
	"dormouse/node/internal/devicedata/geo"
	"dormouse/node/ui/chart"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/location"] = page{show: withDeviceHeader("location", showLocation)}
	deviceTabs.add(menuItem{order: 90, name: "Location", address: "location", needs: access.InventoryRead})
}

// locationUpdate is the type of the events that object 6 causes.
const locationUpdate = "c8y_LocationUpdate"

// maxTrack limits the positions of a track.
const maxTrack = 500

// locationPage shows the current position of a device, and its track.
type locationPage struct {
	Top      *deviceHeader
	Now      *placeRow // nil if the device has no position
	Radius   float64   // accuracy of that position in metres, or 0 if unknown
	Accuracy string
	Nearby   string    // link to the map of all devices around it
	Map      chart.Map // for browsers without scripts

	Ranges         []rangeLink // nil if the user may not read events
	Custom         bool        // the URL has its own range of time
	From, To, Zone string      // for the form
	Heading        string
	Rows           []placeRow // the track, the newest first
	Earlier        string     // link to the positions before those, if the track was cut
}

// placeRow is a position as the page lists it.
type placeRow struct {
	At     words.Moment
	Text   string       // such as "53.86230, 8.70410"
	Height string       // above sea level
	Link   template.URL // a geo: URL, which opens the user's map application

	place chart.Place
}

// position is the fragment c8y_Position.
type position struct {
	point geo.Point
	alt   json.Number
}

// UnmarshalJSON implements json.Unmarshaler. It takes the same values for a position as the map does.
func (p *position) UnmarshalJSON(b []byte) error {
	var raw struct{ Alt json.Number }
	_ = json.Unmarshal(b, &raw) // a height that is no number stays empty
	*p = position{geo.ParsePosition(b), raw.Alt}
	return nil
}

func (p *position) known() bool { return p != nil && p.point.Known() }

func (p *position) text() string { return formatPosition(p.point.Degrees()) }

// formatPosition formats coordinates with five decimals, which is about one metre.
func formatPosition(lat, lng float64) string { return degrees(lat) + ", " + degrees(lng) }

func degrees(v float64) string { return strconv.FormatFloat(v, 'f', 5, 64) }

func (p *position) row(at time.Time, c words.Clock) placeRow {
	lat, lng := p.point.Degrees()
	r := placeRow{At: c.Moment(at), Text: p.text(), Link: template.URL("geo:" + degrees(lat) + "," + degrees(lng)), place: chart.Place{Lat: lat, Lng: lng}}
	if alt, err := p.alt.Float64(); err == nil {
		r.Height = chart.Metres(alt)
	}
	return r
}

// showLocation shows the position in the managed object, and the track of the device's location
// events.
func showLocation(v *visit, top *deviceHeader) (view, error) {
	p := &locationPage{Top: top}
	if v.can(access.DataRead) {
		if err := p.loadTrack(v); err != nil {
			return view{}, err
		}
	}
	var places []chart.Place
	for _, r := range slices.Backward(p.Rows) {
		places = append(places, r.place)
	}
	if top.Device.Position.known() {
		if err := p.loadCurrent(v); err != nil {
			return view{}, err
		}
		if p.Now.At.Zero() {
			places = append(places, p.Now.place)
		}
	}
	p.Map, _ = chart.MapOf(places, p.Radius) // without places it is empty
	return view{template: "location", title: "Location, " + top.Device.Name, section: "devices", hasMap: true, data: p}, nil
}

// loadCurrent fills in the device's position. Its time is known only if the track ends there.
func (p *locationPage) loadCurrent(v *visit) (err error) {
	now := p.Top.Device.Position.row(time.Time{}, v.clock)
	if len(p.Rows) > 0 && p.Rows[0].place == now.place && !p.Custom {
		now.At = p.Rows[0].At
	}
	const reach = 0.01 // degrees, about a kilometre
	lat, lng := now.place.Lat, now.place.Lng
	around := []string{degrees(math.Remainder(lng-reach, 360)), degrees(max(lat-reach, -90)), degrees(math.Remainder(lng+reach, 360)), degrees(min(lat+reach, 90))}
	p.Now, p.Nearby = &now, mapAddress("bbox", strings.Join(around, ","))
	if v.can(access.DataRead) {
		p.Radius, err = v.accuracy(p.Top.Device.ID)
	}
	if p.Radius > 0 {
		p.Accuracy = "within " + chart.Metres(p.Radius)
	}
	return err
}

// loadTrack reads the newest location events in the range of the URL, or of all times if it has none.
func (p *locationPage) loadTrack(v *visit) error {
	q := v.URL.Query()
	span, limited, err := parseTimeRange(q, v.clock)
	if err != nil {
		return err
	}
	p.Custom, p.Zone = q.Get("from") != "", v.clock.Zone.String()
	p.From, p.To = span.formValue(span.From, v.clock.Zone), span.formValue(span.To, v.clock.Zone)
	p.Ranges = []rangeLink{{Name: "Latest", Query: v.URL.Path, Here: !limited}}
	for _, link := range rangeLinks(q, span) {
		link.Here = link.Here && limited
		p.Ranges = append(p.Ranges, link)
	}
	query, from := url.Values{"source": {p.Top.Device.ID}, "type": {locationUpdate}, "pageSize": {strconv.Itoa(maxTrack + 1)}}, time.Unix(0, 0)
	if limited {
		from = span.From
		query.Set("dateFrom", from.UTC().Format(time.RFC3339Nano))
		query.Set("dateTo", span.To.UTC().Format(time.RFC3339Nano))
	}
	events, _, err := getListPage[event](v, platform.EventsPath, platform.EventsList, query)
	if err != nil {
		return err
	}
	if len(events) > maxTrack {
		to := events[maxTrack].Time.Add(time.Millisecond) // a range excludes its end
		if to.Sub(from) < time.Second {
			from = to.Add(-time.Second) // the shortest range
		}
		p.Earlier, events = queryWith(nil, "from", from.UTC().Format(time.RFC3339Nano), "to", to.UTC().Format(time.RFC3339Nano)), events[:maxTrack]
	}
	p.Rows = trackOf(events, v.clock)
	switch count := words.Count(int64(len(p.Rows)), "position"); {
	case len(p.Rows) == 0 && limited:
		p.Heading = "No track in this time range"
	case len(p.Rows) == 0:
		p.Heading = "No track yet"
	case p.Earlier != "":
		p.Heading = "Track: the latest " + count
	default:
		p.Heading = "Track: " + count
	}
	return nil
}

// trackOf orders location events by the times of their fixes, the newest first. Those of one time keep their order.
func trackOf(events []event, c words.Clock) (rows []placeRow) {
	for i := range events {
		events[i].Time = events[i].takenAt()
	}
	slices.SortStableFunc(events, func(a, b event) int { return b.Time.Compare(a.Time) })
	for _, e := range events {
		if e.Position.known() {
			rows = append(rows, e.Position.row(e.Time, c))
		}
	}
	return rows
}

// takenAt returns the device's time of an event if that is trusted, and else the event's time.
func (e *event) takenAt() time.Time {
	var own time.Time
	if json.Unmarshal(e.DeviceTime, &own) != nil || !reading.Trusted(own, e.Time) {
		return e.Time
	}
	return own
}

// accuracy returns the radius in metres that a device reported with its position (/6/0/3), or 0 if
// it reported none.
func (v *visit) accuracy(device string) (float64, error) {
	values, err := v.valuesBelow(device, lwm2m.NewPath(6, 0))
	if err != nil && !isNotFound(err) {
		return 0, err
	}
	for _, value := range values {
		if radius, err := strconv.ParseFloat(string(value.Value), 64); err == nil && value.Path == "/6/0/3" && radius < 1e6 {
			return max(radius, 0), nil
		}
	}
	return 0, nil
}
