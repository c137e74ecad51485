package ui

import (
	"encoding/json"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/chart"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/location"] = page{show: showLocation}
	deviceTabs.add(menuItem{order: 90, name: "Location", address: "location", needs: access.InventoryRead})
}

// locationUpdate is the type of the events that object 6 causes.
const locationUpdate = "c8y_LocationUpdate"

// maxPlaces limits the positions of the track on the map.
const maxPlaces = "50"

// locationPage shows the current and the earlier positions of a device.
type locationPage struct {
	Top      *deviceHeader
	Now      *placeRow // nil if the device never reported a position
	Map      chart.Map
	Accuracy string // accuracy of the last position
	Rows     []placeRow
}

// placeRow is a position as the page lists it.
type placeRow struct {
	At     words.Moment
	Text   string       // such as "53.8623, 8.7041"
	Height string       // above sea level
	Link   template.URL // a geo: URL, which opens the user's map application
}

// position is the fragment c8y_Position.
type position struct {
	Lat, Lng float64
	Alt      *float64

	valid bool // both coordinates were numbers
}

// UnmarshalJSON implements json.Unmarshaler. It also accepts numbers in quotes, which some programs
// send. Any other value gives an unknown position, never 0, 0.
func (p *position) UnmarshalJSON(b []byte) error {
	var raw struct{ Lat, Lng, Alt json.Number }
	_ = json.Unmarshal(b, &raw) // a member that is no number stays empty
	lat, latErr := raw.Lat.Float64()
	lng, lngErr := raw.Lng.Float64()
	*p = position{Lat: lat, Lng: lng, valid: latErr == nil && lngErr == nil}
	if alt, err := raw.Alt.Float64(); err == nil {
		p.Alt = &alt
	}
	return nil
}

func (p *position) known() bool { return p != nil && p.valid }

// text formats the coordinates with five decimals, which is about one metre.
func (p *position) text() string { return degrees(p.Lat) + ", " + degrees(p.Lng) }

func degrees(v float64) string { return strconv.FormatFloat(v, 'f', 5, 64) }

func (p *position) row(at time.Time, c words.Clock) placeRow {
	r := placeRow{At: c.Moment(at), Text: p.text(), Link: template.URL("geo:" + degrees(p.Lat) + "," + degrees(p.Lng))}
	if p.Alt != nil {
		r.Height = chart.Metres(*p.Alt)
	}
	return r
}

// showLocation draws the track from the device's location events. Without any, it uses the position
// in the managed object.
func showLocation(v *visit) (view, error) {
	top, err := loadDeviceHeader(v, v.PathValue("id"), "location")
	if err != nil {
		return view{}, err
	}
	p := &locationPage{Top: top}
	var events []event
	if v.can(access.DataRead) {
		q := url.Values{"source": {top.Device.ID}, "type": {locationUpdate}, "pageSize": {maxPlaces}}
		if events, _, err = getListPage[event](v, platform.EventsPath, platform.EventsList, q); err != nil {
			return view{}, err
		}
	}
	var places []chart.Place
	for _, e := range events {
		if e.Position.known() {
			p.Rows = append(p.Rows, e.Position.row(e.Time, v.clock))
			places = append(places, chart.Place{Lat: e.Position.Lat, Lng: e.Position.Lng})
		}
	}
	if now := top.Device.Position; len(places) == 0 && now.known() { // retention has removed the events
		p.Rows = append(p.Rows, now.row(time.Time{}, v.clock))
		places = append(places, chart.Place{Lat: now.Lat, Lng: now.Lng})
	}
	slices.Reverse(places)
	accuracy, err := v.accuracy(top.Device.ID)
	if err != nil {
		return view{}, err
	}
	if accuracy > 0 {
		p.Accuracy = "within " + chart.Metres(accuracy)
	}
	var known bool
	if p.Map, known = chart.MapOf(places, accuracy); known {
		p.Now = &p.Rows[0]
	}
	return view{template: "location", title: "Location, " + top.Device.Name, section: "devices", data: p}, nil
}

// accuracy returns the radius in metres that a device reported with its position (/6/0/3), or 0 if
// it reported none.
func (v *visit) accuracy(device string) (float64, error) {
	var last struct {
		Values []struct {
			Path  string
			Value any
		}
	}
	if err := v.get(platform.ValuesPath(device), url.Values{"path": {"/6/0"}}, &last); err != nil && !isNotFound(err) {
		return 0, err
	}
	for _, value := range last.Values {
		if radius, is := value.Value.(float64); is && value.Path == "/6/0/3" && radius < 1e6 {
			return max(radius, 0), nil
		}
	}
	return 0, nil
}
