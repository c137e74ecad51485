package app

import (
	"context"

	"dormouse/internal/util/timing"
	"dormouse/node/ops/doctor"
)

func (a *App) totalStrayRecords() doctor.StrayRecords {
	total := doctor.StrayRecords{Dropped: a.counts.strayRecords.Load()}
	if a.sockets != nil { // A node can run without UDP listeners.
		total.Received = a.sockets.Stats().Received
	}
	return total
}

// sampleStrayRecords lets the doctor see the recent part of the totals.
func (a *App) sampleStrayRecords(ctx context.Context) {
	for timing.Sleep(ctx, doctor.StraySampleInterval) {
		a.counts.strayHistory.Sample(a.totalStrayRecords())
	}
}
