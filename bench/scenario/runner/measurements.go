package runner

import (
	"context"
	"fmt"
	"strings"

	"dormouse/bench/api"
	"dormouse/bench/scenario"
	"dormouse/bench/scenario/results"
)

// mapTemperature has the server store each temperature as a measurement, if the scenario says so.
// It returns how many the server has already.
func (r *run) mapTemperature(ctx context.Context) (stored int, err error) {
	if !r.scenario.MapTemperature {
		return 0, nil
	}
	if err := api.MapTemperature(ctx, r.API); err != nil {
		return 0, err
	}
	return api.CountTemperatures(ctx, r.API)
}

// judgeMeasurements adds the verdict on whether the server has a new measurement for each
// Send that it acknowledged. Notifications, and Sends whose answer was lost, may add more.
func (r *run) judgeMeasurements(ctx context.Context, report *results.Report, storedBefore int) error {
	if !r.scenario.MapTemperature {
		return nil
	}
	fmt.Fprintln(r.Live.To, "counting the measurements")
	stored, err := api.CountTemperatures(ctx, r.API)
	if err != nil {
		return err
	}
	stored -= storedBefore
	sent := 0
	for _, p := range report.Phases {
		for _, a := range p.Actions {
			if strings.HasSuffix(a.Name, "."+string(scenario.Send)) {
				sent += int(a.Figures["ok"])
			}
		}
	}
	report.Verdicts = append(report.Verdicts, results.Verdict{
		Phase: report.Phases[len(report.Phases)-1].Name, Threshold: "each Send is stored",
		Got: fmt.Sprintf("%d measurements of %d Sends", stored, sent), Met: stored >= sent,
	})
	return nil
}
