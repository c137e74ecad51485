package app

import (
	"context"

	"dormouse/internal/util/timing"
	"dormouse/node/internal/upkeep/doctor"
)

func (a *App) totalStrayRecords() doctor.StrayRecords {
	return doctor.StrayRecords{Dropped: a.counts.strayRecords.Load(), Received: a.sockets.Stats().Received}
}

// sampleStrayRecords lets the doctor see the recent part of the totals.
func (a *App) sampleStrayRecords(ctx context.Context) {
	for timing.Sleep(ctx, doctor.StraySampleInterval) {
		a.counts.strayHistory.Sample(a.totalStrayRecords())
	}
}
