package devicetype

import (
	"math"
	"strconv"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/notation"
)

// position collects the latitude, longitude and altitude, in that order, that a message reports in the
// Location instance /6/0.
type position struct {
	value [3]float64
	known [3]bool // value holds a valid coordinate from this message
	said  [3]bool // the resource was reported for the time when, even if its value was invalid
	moved bool    // at least one reported coordinate is not just a repetition
	when  Time
	at    lwm2m.Stamp
}

var coordinates = [3]struct {
	name   string
	bounds float64
}{{"latitude", 90}, {"longitude", 180}, {"altitude", 1e9}}

// minCoordinateDegrees is the smallest nonzero angle, in degrees, that is accepted as a coordinate. Smaller values
// result from decoding the bytes of an integer or a string as a Float.
const minCoordinateDegrees = 1e-12

// degrees converts v to coordinate number i (0 is latitude, 1 is longitude and 2 is altitude), and
// reports whether it is valid and in range. Some devices send coordinates as decimal strings.
func degrees(v lwm2m.Value, i int) (float64, bool) {
	var f float64
	if v.Kind() == lwm2m.KindString {
		s := strings.TrimSpace(v.Text())
		if s == "" || strings.Trim(s, "0123456789+-.eE") != "" {
			return 0, false
		}
		var err error
		if f, err = strconv.ParseFloat(s, 64); err != nil {
			return 0, false
		}
	} else {
		if _, ok := float(v); !ok || v.Kind() == lwm2m.KindBoolean {
			return 0, false
		}
		f, _ = float(notation.Stored(v))
	}
	if f != 0 && math.Abs(f) < minCoordinateDegrees && i < 2 {
		return 0, false
	}
	return f, f >= -coordinates[i].bounds && f <= coordinates[i].bounds // also false for NaN
}

// coordinate adds the latitude, longitude or altitude in n to the position that is being collected from the
// current message. Unlike other invalid values, NaN raises no alarm, because some GPS receivers use it to
// indicate that they have no fix.
func (m *mapper) coordinate(n *lwm2m.Node, when Time) {
	i := int(n.Path.Resource())
	p := &m.place
	if p.said[i] || !p.when.At.Equal(when.At) || !p.when.Device.Equal(when.Device) {
		m.publishPosition()
	}
	p.value[i], p.known[i] = degrees(n.Value, i)
	if !p.known[i] && !math.IsNaN(n.Value.Float64()) {
		m.raiseProblem(failed, n, when, "is not a valid "+coordinates[i].name)
	}
	when.Unproven = when.Unproven || p.said != [3]bool{} && p.when.Unproven
	p.said[i] = true
	p.when = when
	p.at = n.At
	p.moved = p.moved || !m.news.idle || !m.hasLast(n.Path)
}

func (m *mapper) hasLast(p lwm2m.Path) bool {
	if m.device.Last == nil {
		return false
	}
	_, ok := m.device.Last(p)
	return ok
}

// completePosition fills in the coordinates missing from p with their last known values, unless those are newer than
// p. The result old is true if a latitude or longitude newer than p is already known.
func (m *mapper) completePosition(p position) (whole position, old bool) {
	for i := range p.known {
		path := lwm2m.NewPath(location, 0, uint16(i))
		newer := m.outdated(path, p.at)
		old = old || newer && i < 2
		if p.known[i] || p.said[i] || newer || m.device.Last == nil {
			continue
		}
		if v, ok := m.device.Last(path); ok {
			p.value[i], p.known[i] = degrees(v, i)
		}
	}
	return p, old
}

// isValidFix reports whether p is a valid position fix. The position 0, 0 is invalid, because a GPS receiver
// reports it when it has no fix. If latitude and longitude arrive in separate messages, a single 0 is invalid
// too, because the other 0 may be in the other message.
func (p *position) isValidFix() bool {
	if p.said[0] && p.said[1] {
		return p.known[0] && p.known[1] && (p.value[0] != 0 || p.value[1] != 0)
	}
	return p.known[0] && p.known[1] && p.value[0] != 0 && p.value[1] != 0
}

// publishPosition outputs the position collected from the current message, if it is a valid fix. It adds a
// c8y_LocationUpdate event, unless the device has merely repeated its position. It also updates the device's
// c8y_Position fragment, unless the fragment already holds a newer position.
func (m *mapper) publishPosition() {
	if m.place.said == [3]bool{} {
		return
	}
	p, old := m.completePosition(m.place)
	m.place.said = [3]bool{}
	m.place.moved = false
	if !p.isValidFix() {
		return
	}
	raw := strconv.AppendFloat([]byte(`{"lat":`), p.value[0], 'g', -1, 64)
	raw = strconv.AppendFloat(append(raw, `,"lng":`...), p.value[1], 'g', -1, 64)
	if p.known[2] {
		raw = strconv.AppendFloat(append(raw, `,"alt":`...), p.value[2], 'g', -1, 64)
	}
	raw = append(raw, '}')
	if p.moved {
		m.Events = append(m.Events, MappedEvent{Time: p.when, Path: lwm2m.NewPath(location, 0), Type: "c8y_LocationUpdate", Text: "Location updated", Position: raw})
	}
	if !old || m.device.NoPosition {
		m.set(MappedChange{Fragment: "c8y_Position", Raw: raw})
	}
}
