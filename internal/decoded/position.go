package decoded

import (
	"math"

	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
)

// Location is the object whose values a Fix stands for.
const Location = 6

// Fix is a position, as the Location object would report it.
type Fix struct {
	Event mapping.Event
	Nodes []lwm2m.Node // latitude, longitude and perhaps altitude; none if it has no place in the order
}

// locate adds a Fix. A receiver without one says nothing, or 0, 0.
func (b *builder) locate(when mapping.Time, said [3]value) {
	lat, lng := said[0].number.Float64(), said[1].number.Float64()
	switch hasBoth := said[0].isNumber && said[1].isNumber; {
	case said[0].Kind() == lwm2m.KindNone && said[1].Kind() == lwm2m.KindNone, hasBoth && lat == 0 && lng == 0:
		return
	case !hasBoth || math.Abs(lat) > 90 || math.Abs(lng) > 180:
		b.warn("%s and %s are no latitude and longitude in degrees.", b.output.position[0], b.output.position[1])
		return
	}
	fix := Fix{Event: mapping.Event{Time: when, Path: lwm2m.NewPath(Location, 0), Type: "c8y_LocationUpdate", Text: "Location updated"}}
	var members platform.Fragments
	for i, v := range said {
		if v.isNumber {
			members = members.With(coordinates[i], v.number.AppendText(nil))
			fix.Nodes = append(fix.Nodes, lwm2m.Node{Path: fix.Event.Path.Child(uint16(i)), Value: lwm2m.Float(v.number.Float64()), At: lwm2m.Stamp(when.At.UnixNano())})
		}
	}
	fix.Event.Position = members.Append(nil)
	b.Fixes = append(b.Fixes, fix)
}
