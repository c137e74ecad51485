package metrics

import (
	"encoding/json"
	"testing"
	"time"
)

// Nodes of different releases exchange this JSON.
func TestTheWaitingRoomIsRememberedForADay(t *testing.T) {
	var r VitalsRecorder
	var sample RoomSample
	now := time.Date(2027, 3, 1, 11, 0, 0, 0, time.UTC)
	pass := func(span time.Duration, devices int, longest time.Duration) {
		for end := now.Add(span); now.Before(end); now = now.Add(time.Second) {
			sample.Devices, sample.Longest = devices, longest
			r.RecordWaiting(now, sample)
		}
	}
	expect := func(want string) {
		t.Helper()
		if got, err := json.Marshal(r.WaitingRoom()); err != nil || string(got) != want {
			t.Errorf("at %v: %v\n got %s\nwant %s", now, err, got, want)
		}
	}
	const calm = `{"devices":0,"waitSeconds":0}`
	pass(time.Hour, 0, 0)
	expect(calm)

	sample.Shed = 7
	pass(time.Minute, 9000, 20*time.Second)
	sample.Expired = 3
	pass(time.Second, 400, time.Minute)
	pass(time.Hour-61*time.Second, 0, 0)
	sample.Shed += 2
	pass(time.Second, 50, 1500*time.Millisecond)
	const day = `"peakDevices":{"value":9000,"time":"2027-03-01T12:00:00Z"},"peakWaitSeconds":{"value":60,"time":"2027-03-01T12:01:00Z"},` +
		`"shed":{"count":9,"last":"2027-03-01T13:00:00Z"},"expired":{"count":3,"last":"2027-03-01T12:01:00Z"}}`
	expect(`{"devices":50,"waitSeconds":1.5,` + day)

	pass(23*time.Hour, 0, 0)
	expect(`{"devices":0,"waitSeconds":0,` + day)
	pass(dayStep, 0, 0)
	expect(`{"devices":0,"waitSeconds":0,"peakDevices":{"value":50,"time":"2027-03-01T13:00:00Z"},` +
		`"peakWaitSeconds":{"value":1.5,"time":"2027-03-01T13:00:00Z"},"shed":{"count":2,"last":"2027-03-01T13:00:00Z"}}`)
	pass(time.Hour, 0, 0)
	expect(calm)
	if len(r.room.day) > maxDay+1 {
		t.Errorf("it keeps %d steps", len(r.room.day))
	}
}
