package runner

import (
	"context"
	"fmt"
	"math"
	"slices"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
	"dormouse/bench/scenario/virtual"
)

// judgeEndDevices adds the verdicts on whether each end device has all values that were acknowledged
// for it, and no others.
func (r *run) judgeEndDevices(ctx context.Context, report *results.Report) error {
	if !r.scenario.MapTemperature || !slices.ContainsFunc(r.scenario.Groups, func(g *scenario.Group) bool { return g.EndDevices > 0 }) {
		return nil
	}
	fmt.Fprintln(r.Live.To, "comparing the values of the end devices")
	sent := map[string]virtual.EndDevice{}
	for _, g := range r.scenario.Groups {
		for e := range r.fleet.EndDevices(g) {
			sent[e.Endpoint] = e
		}
	}
	astray := 0
	whole, err := r.sumTenants(ctx, func(ctx context.Context, base string) (whole int, err error) {
		err = api.EachEndDevice(ctx, base, func(endpoint string, values []float64) {
			e, known := sent[endpoint]
			if !known { // it is of another run
				return
			}
			own := len(slices.DeleteFunc(values, func(v float64) bool { return int64(math.Floor(v)) != e.Mark }))
			astray += len(values) - own
			if own >= e.Acknowledged { // a Send whose answer was lost may be stored too
				whole++
			}
		})
		return whole, err
	})
	if err != nil {
		return err
	}
	judge := r.verdictsOf(report)
	judge("each end device has its values", whole == len(sent), "%d of %d end devices", whole, len(sent))
	judge("no end device has the value of another", astray == 0, "%d values", astray)
	return nil
}
