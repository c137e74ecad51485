package decoder

import (
	"math"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
)

// Location is the ID of the LwM2M Location object, whose resources represent a decoded position.
const Location = 6

// Fix is a decoded position, in the form in which the LwM2M Location object would report it.
type Fix struct {
	Event devicetype.MappedEvent
	Nodes []lwm2m.Node // latitude, longitude and optional altitude; nil if the fix is untimed among timed ones
}

// locate adds a Fix for the decoded latitude, longitude and altitude. It ignores missing coordinates
// and 0, 0, which is what a receiver without a fix reports, and warns about invalid coordinates.
func (b *builder) locate(when devicetype.Time, said [3]value) {
	lat := said[0].number.Float64()
	lng := said[1].number.Float64()
	switch hasBoth := said[0].isNumber && said[1].isNumber; {
	case said[0].Kind() == lwm2m.KindNone && said[1].Kind() == lwm2m.KindNone, hasBoth && lat == 0 && lng == 0:
		return
	case !hasBoth || math.Abs(lat) > 90 || math.Abs(lng) > 180:
		b.warn("%s and %s are not a valid latitude and longitude in degrees.", b.output.position[0], b.output.position[1])
		return
	}
	fix := Fix{Event: devicetype.MappedEvent{Time: when, Path: lwm2m.NewPath(Location, 0), Type: "c8y_LocationUpdate", Text: "Location updated"}}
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
