package devices

import (
	"encoding/json"
	"html/template"
	"math"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/reading"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/chart"
	"dormouse/node/ui/web/words"
)

// locationUpdate is the type of the events that object 6 causes.
const locationUpdate = "c8y_LocationUpdate"

// maxTrack limits the positions of a track.
const maxTrack = 500

// locationPage shows the current position of a device, and its track.
type locationPage struct {
	Top      *deviceview.Header
	Now      *placeRow // nil if the device has no position
	Radius   float64   // accuracy of that position in metres, or 0 if unknown
	Accuracy string
	Nearby   string    // link to the map of all devices around it
	Map      chart.Map // for browsers without scripts

	Ranges         []web.RangeLink // nil if the user may not read events
	Custom         bool            // the URL specifies a custom time range
	From, To, Zone string          // for the form
	Heading        string
	Rows           []placeRow // the track, the newest first
	Earlier        string     // link to older positions, if the track was truncated
}

// placeRow is a position as the page lists it.
type placeRow struct {
	At     words.Moment
	Text   string       // such as "53.86230, 8.70410"
	Height string       // above sea level
	Link   template.URL // a geo: URL, which opens the user's map application

	place chart.Place
}

func newPlaceRow(p *deviceview.Position, at time.Time, c words.Clock) placeRow {
	lat, lng := p.Point.Degrees()
	r := placeRow{
		At: c.Moment(at), Text: p.Text(),
		Link:  template.URL("geo:" + deviceview.FormatDegrees(lat) + "," + deviceview.FormatDegrees(lng)),
		place: chart.Place{Lat: lat, Lng: lng},
	}
	if alt, err := p.Alt.Float64(); err == nil {
		r.Height = chart.Metres(alt)
	}
	return r
}

// showLocation shows the position in the managed object, and the track of the device's location
// events.
func showLocation(v *web.Visit, top *deviceview.Header) (web.View, error) {
	p := &locationPage{Top: top}
	if v.CanInScope(access.DataRead) {
		if err := p.loadTrack(v); err != nil {
			return web.View{}, err
		}
	}
	var places []chart.Place
	for _, r := range slices.Backward(p.Rows) {
		places = append(places, r.place)
	}
	if top.Device.Position.Known() {
		if err := p.loadCurrent(v); err != nil {
			return web.View{}, err
		}
		if p.Now.At.Zero() {
			places = append(places, p.Now.place)
		}
	}
	p.Map, _ = chart.MapOf(places, p.Radius) // without places it is empty
	return web.View{
		Template: "location", Title: "Location, " + top.Device.Name, Section: "devices", HasMap: true, Data: p,
	}, nil
}

// loadCurrent fills in the device's current position. The time of that position is known only if it is also the
// newest position of the track.
func (p *locationPage) loadCurrent(v *web.Visit) (err error) {
	now := newPlaceRow(p.Top.Device.Position, time.Time{}, v.Clock)
	if len(p.Rows) > 0 && p.Rows[0].place == now.place && !p.Custom {
		now.At = p.Rows[0].At
	}
	const reach = 0.01 // degrees, about a kilometre
	lat, lng := now.place.Lat, now.place.Lng
	around := []string{
		deviceview.FormatDegrees(math.Remainder(lng-reach, 360)), deviceview.FormatDegrees(max(lat-reach, -90)),
		deviceview.FormatDegrees(math.Remainder(lng+reach, 360)), deviceview.FormatDegrees(min(lat+reach, 90)),
	}
	p.Now, p.Nearby = &now, web.MapURL("bbox", strings.Join(around, ","))
	if v.CanInScope(access.DataRead) {
		p.Radius, err = accuracy(v, p.Top.Device.ID)
	}
	if p.Radius > 0 {
		p.Accuracy = "within " + chart.Metres(p.Radius)
	}
	return err
}

// loadTrack loads the newest location events in the URL's time range, or without a time limit if the URL has no
// range.
func (p *locationPage) loadTrack(v *web.Visit) error {
	q := v.URL.Query()
	span, limited, err := web.ParseTimeRange(q, v.Clock)
	if err != nil {
		return err
	}
	p.Custom = q.Get("from") != ""
	p.Zone = v.Clock.Zone.String()
	p.From = web.FormTime(span.From, v.Clock.Zone)
	p.To = web.FormTime(span.To, v.Clock.Zone)
	p.Ranges = []web.RangeLink{{Name: "Latest", Query: v.URL.Path, Here: !limited}}
	for _, link := range web.RangeLinks(q, span) {
		link.Here = link.Here && limited
		p.Ranges = append(p.Ranges, link)
	}
	query := url.Values{"source": {p.Top.Device.ID}, "type": {locationUpdate}, "pageSize": {strconv.Itoa(maxTrack + 1)}}
	from := time.Unix(0, 0)
	if limited {
		from = span.From
		query.Set("dateFrom", from.UTC().Format(time.RFC3339Nano))
		query.Set("dateTo", span.To.UTC().Format(time.RFC3339Nano))
	}
	events, _, err := web.GetListPage[platform.EventJSON](v, platform.EventsPath, platform.EventsList, query)
	if err != nil {
		return err
	}
	if len(events) > maxTrack {
		to := events[maxTrack].Time.Add(time.Millisecond) // a range excludes its end
		if to.Sub(from) < time.Second {
			from = to.Add(-time.Second) // the shortest range
		}
		p.Earlier = web.QueryWithRange(nil,
			"from", from.UTC().Format(time.RFC3339Nano), "to", to.UTC().Format(time.RFC3339Nano))
		events = events[:maxTrack]
	}
	p.Rows = trackOf(events, v.Clock)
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

// trackOf sorts location events by the time of their position fix, newest first, and returns their rows. Events
// with the same time keep their order.
func trackOf(events []platform.EventJSON, c words.Clock) (rows []placeRow) {
	for i := range events {
		events[i].Time = takenAt(&events[i])
	}
	slices.SortStableFunc(events, func(a, b platform.EventJSON) int { return b.Time.Compare(a.Time) })
	for _, e := range events {
		if position := positionOf(&e); position.Known() {
			rows = append(rows, newPlaceRow(position, e.Time, c))
		}
	}
	return rows
}

// positionOf returns the position that an event carries, or nil.
func positionOf(e *platform.EventJSON) (p *deviceview.Position) {
	_ = json.Unmarshal(e.Members["c8y_Position"], &p) // fails only if the event has no such fragment
	return p
}

// takenAt returns the timestamp that the device gave the event if reading.Trusted accepts it, and otherwise the
// event's own time.
func takenAt(e *platform.EventJSON) time.Time {
	var own time.Time
	if json.Unmarshal(e.Members["deviceTime"], &own) != nil || !reading.Trusted(own, e.Time) {
		return e.Time
	}
	return own
}

// accuracy returns the radius in metres that a device reported with its position (/6/0/3), or 0 if
// it reported none.
func accuracy(v *web.Visit, device string) (float64, error) {
	values, err := objectview.LoadValuesBelow(v, device, lwm2m.NewPath(6, 0))
	if err != nil && !web.IsNotFound(err) {
		return 0, err
	}
	for _, value := range values {
		radius, err := strconv.ParseFloat(string(value.Value), 64)
		if err == nil && value.Path == "/6/0/3" && radius < 1e6 {
			return max(radius, 0), nil
		}
	}
	return 0, nil
}
