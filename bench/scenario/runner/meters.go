package runner

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/internal/util/timing"
)

const (
	// queuePoll is the pause between two looks at the decoder's queue.
	queuePoll = 500 * time.Millisecond
	// sampledMeters is how many meters have each stored value compared.
	sampledMeters = 200
)

// uploadOf returns the load in which meters upload, nil if the phases have none.
func uploadOf(phases ...*scenario.Phase) *scenario.Load {
	for _, p := range phases {
		if i := slices.IndexFunc(p.Loads, func(l *scenario.Load) bool { return l.Group.Meter && l.Action == scenario.Notify }); i >= 0 {
			return p.Loads[i]
		}
	}
	return nil
}

// watchDecoder returns a function that reports whether the uploads of a phase are decoded. Its
// first call begins to ask the server, so it must come after the last upload.
func (r *run) watchDecoder(ctx context.Context, p *scenario.Phase) (decoded func() bool) {
	upload := uploadOf(p)
	if upload == nil {
		return func() bool { return true }
	}
	var empty atomic.Bool
	poll := func() {
		for {
			waiting, _, err := api.MeterQueue(api.InTenant(ctx, upload.Group.Tenant), r.API)
			if err != nil {
				r.abort(err)
				return
			}
			empty.Store(waiting == 0)
			if waiting == 0 || !timing.Sleep(ctx, queuePoll) {
				return
			}
		}
	}
	begin := sync.OnceFunc(func() { r.background.Go(poll) })
	return func() bool {
		begin()
		return empty.Load()
	}
}

// judgeMeters adds the verdicts on whether the server has exactly the readings of all meters.
func (r *run) judgeMeters(ctx context.Context, report *results.Report) error {
	upload := uploadOf(r.scenario.Phases...)
	if upload == nil {
		return nil
	}
	ctx = api.InTenant(ctx, upload.Group.Tenant)
	judge := r.verdictsOf(report)
	waiting, dead, err := api.MeterQueue(ctx, r.API)
	if err != nil {
		return err
	}
	judge("each payload is decoded", waiting+dead == 0, "%d waiting, %d dead letters", waiting, dead)
	fmt.Fprintln(r.Live.To, "counting the readings")
	stored, err := api.CountMeterReadings(ctx, r.API)
	if err != nil {
		return err
	}
	taken := upload.Group.Devices * len(r.fleet.MeterReadings(0))
	judge("each reading is stored once", stored == taken, "%d measurements for %d readings", stored, taken)
	sampled := min(sampledMeters, upload.Group.Devices)
	right, err := r.compareMeters(ctx, upload.Group, sampled)
	if err == nil {
		judge("times and values are right", right == sampled, "%d of %d sampled meters", right, sampled)
	}
	return err
}

// compareMeters returns how many meters of an evenly spread sample have the readings that they sent.
func (r *run) compareMeters(ctx context.Context, g *scenario.Group, sampled int) (right int, err error) {
	found, err := api.Find(ctx, r.API, r.endpoints(g))
	if err != nil {
		return 0, err
	}
	for i := range sampled {
		n := i * g.Devices / sampled
		stored, err := api.MeterReadings(ctx, r.API, found[r.naming.Endpoint(g, n)])
		if err != nil {
			return 0, err
		}
		if maps.Equal(stored, r.fleet.MeterReadings(n)) {
			right++
		}
	}
	return right, nil
}
