package runner

import (
	"context"
	"fmt"
	"math"
	"slices"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
)

// judgeEndDevices adds the verdicts on whether each end device has all values that were acknowledged
// for it, and no device has one of another. It reads every stored temperature.
func (r *run) judgeEndDevices(ctx context.Context, report *results.Report) error {
	if !r.scenario.MapTemperature || !slices.ContainsFunc(r.scenario.Groups, func(g *scenario.Group) bool { return g.EndDevices > 0 }) {
		return nil
	}
	fmt.Fprintln(r.Live.To, "comparing the values of the end devices")
	senders, missing := map[int64]string{}, map[string]int{} // by mark, and by endpoint name
	for _, g := range r.scenario.Groups {
		for e := range r.fleet.EndDevices(g) {
			senders[e.Mark], missing[e.Endpoint] = e.Endpoint, e.Acknowledged
		}
	}
	astray, err := r.sumTenants(ctx, func(ctx context.Context, base string) (astray int, err error) {
		names, err := api.EndDevices(ctx, base)
		if err != nil {
			return 0, err
		}
		err = api.EachTemperature(ctx, base, func(source string, value float64) {
			if sender := senders[int64(math.Floor(value))]; sender != names[source] {
				astray++
			} else if sender != "" {
				missing[sender]--
			}
		})
		return astray, err
	})
	if err != nil {
		return err
	}
	whole := 0
	for _, n := range missing {
		if n <= 0 { // a Send whose answer was lost may be stored too
			whole++
		}
	}
	judge := r.verdictsOf(report)
	judge("each end device has its values", whole == len(missing), "%d of %d end devices", whole, len(missing))
	judge("no value is at another device", astray == 0, "%d values", astray)
	return nil
}
