package objects

import (
	"math"
	"testing"
	"time"
)

func TestDevicesStayInTheirArea(t *testing.T) {
	now := time.Unix(1_800_000_000, 0)
	for _, speed := range []float64{0, 50} {
		places := map[[2]float64]bool{}
		for seed := range uint64(100) {
			s := Sensors{Seed: seed, Area: Area{Lat: -17, Lng: 179.99, Radius: 10, Speed: speed}}
			lat, lng := s.position(now)
			if km := 111.195 * math.Hypot(lat+17, math.Remainder(lng-179.99, 360)*math.Cos(17*math.Pi/180)); km > 10.1 || math.Abs(lng) > 180 {
				t.Errorf("seed %d: %v, %v is %.1f km away", seed, lat, lng, km)
			}
			if laterLat, laterLng := s.position(now.Add(time.Minute)); (laterLat != lat || laterLng != lng) != (speed > 0) {
				t.Errorf("seed %d at %v km/h: from %v, %v to %v, %v", seed, speed, lat, lng, laterLat, laterLng)
			}
			places[[2]float64{lat, lng}] = true
		}
		if len(places) != 100 {
			t.Errorf("100 devices are at %d places", len(places))
		}
	}
}
