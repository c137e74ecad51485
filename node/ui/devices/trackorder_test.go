package devices

import (
	"encoding/json"
	"slices"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/ui/web/words"
)

// A tracker sends its newest fix, and then the stored ones. Times that cannot be believed count as the arrival.
func TestTrackFollowsTheTimes(t *testing.T) {
	var events []platform.EventJSON
	if err := json.Unmarshal([]byte(`[
		{"time":"2026-01-31T12:00:06Z","deviceTime":"1980-01-06T00:00:00Z","c8y_Position":{"lat":7,"lng":1}},
		{"time":"2026-01-31T12:00:05Z","deviceTime":"2026-01-31T11:30:00Z","c8y_Position":{"lat":3,"lng":1}},
		{"time":"2026-01-31T12:00:04Z","deviceTime":"2026-01-31T11:20:00Z","c8y_Position":{"lat":2,"lng":1}},
		{"time":"2026-01-31T12:00:03Z","deviceTime":17,"c8y_Position":{"lat":6,"lng":1}},
		{"time":"2026-01-31T12:00:02Z","deviceTime":"2036-01-31T11:20:00Z","c8y_Position":{"lat":5,"lng":1}},
		{"time":"2026-01-31T12:00:01Z","deviceTime":"2026-01-31T11:40:00Z","c8y_Position":{"lat":4,"lng":1}},
		{"time":"2026-01-31T11:10:00Z","c8y_Position":{"lat":1,"lng":1}}]`), &events); err != nil {
		t.Fatal(err)
	}
	var got []float64
	for _, row := range trackOf(events, words.Clock{Zone: time.UTC}) {
		got = append(got, row.place.Lat)
	}
	if want := []float64{7, 6, 5, 4, 3, 2, 1}; !slices.Equal(got, want) {
		t.Errorf("latitudes %v, want %v", got, want)
	}
}
