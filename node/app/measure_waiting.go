package app

import (
	"context"
	"time"

	"dormouse/actors/shell"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
	"dormouse/node/ops/metrics"
)

// sampleWaitingEvery is the interval at which the node samples its overload queue to find peaks.
const sampleWaitingEvery = 500 * time.Millisecond

// sampleWaitingRoom periodically records the size of the overload queue, in which datagrams wait while the
// node is overloaded, until ctx is done. It also pauses the store's compactions while devices are waiting.
// The node's other statistics are collected by recordVitals, which is unsuitable here: it reads the store, so
// it can be delayed exactly when the node is overloaded.
func (a *App) sampleWaitingRoom(ctx context.Context) {
	a.store.GiveWay(true) // until the first sample, because devices are most likely to be waiting right after a start
	defer a.store.GiveWay(false)
	for range timing.Ticks(ctx.Done(), sampleWaitingEvery) {
		room := a.shell.Waiting()
		stats := a.shell.Stats()
		a.store.GiveWay(a.pressure() == owner.PressureOverloaded)
		a.vitals.RecordWaiting(time.Now(), metrics.RoomSample{Devices: room.Devices, Longest: room.Longest, Shed: stats.Shed, Expired: stats.Expired})
	}
}

// pressure implements owner.Pacer.Pressure.
func (a *App) pressure() owner.Pressure {
	if a.shell.Waiting().Devices > 0 || a.shell.WaitsForDisk() {
		return owner.PressureOverloaded
	}
	return owner.PressureOf(a.shell.Backlog())
}

// These are the delays of devices' messages above which other work slows down. They aim at a 99th percentile of 100 ms on a
// single node, and of 200 ms in a cluster. The margin is for the pacer's reaction.
const (
	tolerableDelay        = 60 * time.Millisecond
	tolerableClusterDelay = 130 * time.Millisecond
)

// deviceDelay implements owner.Pacer.Delay. It allows for a slow disk, on which a message waits for the sync before its own.
func (a *App) deviceDelay() (longest, tolerable time.Duration) {
	tolerable = tolerableDelay
	if a.peers != nil {
		tolerable = tolerableClusterDelay
	}
	return a.shell.TakeDelay(), tolerable + 2*a.store.SyncTime(stuckAfter)
}

func (a *App) measureWaitingRoom() {
	metrics.Register(a.metrics.Gauge, a.shell.Waiting, []metrics.Stat[shell.Waiting, int64]{
		{Name: "waiting_room_devices", Help: "Devices that have datagrams in the overload queue.",
			Read: func(w shell.Waiting) int64 { return int64(w.Devices) }},
		{Name: "waiting_room_datagrams", Help: "Datagrams in the overload queue.",
			Read: func(w shell.Waiting) int64 { return int64(w.Datagrams) }},
		{Name: "waiting_room_bytes", Help: "Memory used by the overload queue.",
			Read: func(w shell.Waiting) int64 { return int64(w.Bytes) }},
		{Name: "waiting_room_limit_bytes", Help: "Memory limit of the overload queue.",
			Read: func(w shell.Waiting) int64 { return int64(w.MaxBytes) }},
	})
	a.metrics.Gauge("waiting_room_wait_seconds", "How long the oldest datagram in the overload queue has been waiting.",
		func() float64 { return a.shell.Waiting().Longest.Seconds() })
	a.metrics.Gauge("waiting_room_peak_devices", "Highest number of devices in the overload queue in the last 24 hours, or since the node started.",
		func() float64 { return a.vitals.WaitingRoom().PeakDevices.Value })
	a.metrics.Gauge("waiting_room_peak_wait_seconds", "Longest wait in the overload queue in the last 24 hours, or since the node started.",
		func() float64 { return a.vitals.WaitingRoom().PeakWaitSeconds.Value })
	a.metrics.Counter("waiting_room_expired_total", "Datagrams dropped because they had waited too long in the overload queue.",
		func() float64 { return float64(a.shell.Stats().Expired) })
}
