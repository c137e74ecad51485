package objects

import (
	"math"
	"time"

	"dormouse/codec/lwm2m"
)

// Area says where devices are. With the zero Area they stand in Düsseldorf.
type Area struct {
	Lat, Lng float64 // of the centre, in degrees
	Radius   float64 // in km
	Speed    float64 // about how fast they travel within the area, in km/h; 0: they stand
}

// These are the signals of the zero Area.
var (
	defaultLatitude  = place(51.20, 51.25)
	defaultLongitude = place(6.70, 6.82)
)

func latitude(s *Sensors, p lwm2m.Path, v lwm2m.Value, now time.Time) lwm2m.Value {
	if s.Area == (Area{}) {
		return defaultLatitude(s, p, v, now)
	}
	lat, _ := s.position(now)
	return lwm2m.Float(lat)
}

func longitude(s *Sensors, p lwm2m.Path, v lwm2m.Value, now time.Time) lwm2m.Value {
	if s.Area == (Area{}) {
		return defaultLongitude(s, p, v, now)
	}
	_, lng := s.position(now)
	return lwm2m.Float(lng)
}

// position returns where in its area the device is at the current sample, to about a metre. Most
// devices stand near the centre, as in a town. One that travels follows a winding course.
func (s *Sensors) position(now time.Time) (lat, lng float64) {
	const kmPerDegree, steps = 111.195, 1e5
	a := &s.Area
	north, east := math.Sincos(2 * math.Pi * unit(s.Seed, 1))
	distance := a.Radius * unit(s.Seed, 2)
	if a.Speed > 0 && a.Radius > 0 {
		legs := float64(s.SampledAt(s.Sample(now)).UnixMilli()) / 3.6e6 * a.Speed / a.Radius
		north = 2*s.drift(s.Seed+1, legs) - 1
		east = 2*s.drift(s.Seed+2, legs+0.5) - 1
		distance = a.Radius / math.Sqrt2
	}
	lat = min(max(a.Lat+north*distance/kmPerDegree, -90), 90)
	lng = math.Remainder(a.Lng+east*distance/kmPerDegree/math.Cos(lat*math.Pi/180), 360)
	return math.Round(lat*steps) / steps, math.Round(lng*steps) / steps
}
