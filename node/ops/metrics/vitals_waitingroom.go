package metrics

import (
	"slices"
	"time"

	"dormouse/node/api"
)

// RoomSample describes the node's overload queue at one point in time.
type RoomSample struct {
	Devices       int
	Longest       time.Duration // how long the oldest datagram has waited
	Shed, Expired uint64        // numbers of datagrams dropped since the node started
}

// roomHistory holds the latest sample of the overload queue, and the queue's history over the last 24
// hours.
type roomHistory struct {
	last RoomSample
	day  []roomStep // oldest first
}

// roomStep holds the peaks and the dropped datagrams of the overload queue during one period of
// dayStep.
type roomStep struct {
	start time.Time
	api.WaitingRoom
}

// RecordWaiting adds a sample of the overload queue to the 24-hour history.
func (r *VitalsRecorder) RecordWaiting(now time.Time, sample RoomSample) {
	r.mu.Lock()
	defer r.mu.Unlock()
	h := &r.room
	at := now.UTC()
	if len(h.day) == 0 || now.Sub(h.day[len(h.day)-1].start) >= dayStep {
		h.day = slices.DeleteFunc(h.day, func(s roomStep) bool { return now.Sub(s.start) > 24*time.Hour })
		h.day = append(h.day, roomStep{start: now})
	}
	h.day[len(h.day)-1].Merge(&api.WaitingRoom{
		PeakDevices:     api.Peak{Value: float64(sample.Devices), Time: at},
		PeakWaitSeconds: api.Peak{Value: sample.Longest.Seconds(), Time: at},
		Shed:            api.Drops{Count: int64(sample.Shed - h.last.Shed), Last: at},
		Expired:         api.Drops{Count: int64(sample.Expired - h.last.Expired), Last: at},
	})
	h.last = sample
}

// WaitingRoom returns the latest sample of the overload queue, together with the peaks and dropped
// datagrams of the last 24 hours.
func (r *VitalsRecorder) WaitingRoom() api.WaitingRoom {
	r.mu.Lock()
	defer r.mu.Unlock()
	room := api.WaitingRoom{Devices: int64(r.room.last.Devices), WaitSeconds: r.room.last.Longest.Seconds()}
	for i := range r.room.day {
		room.Merge(&r.room.day[i].WaitingRoom)
	}
	return room
}
