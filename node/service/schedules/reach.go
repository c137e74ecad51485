package schedules

import (
	"context"
	"errors"
	"fmt"
	"math"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
)

// Every run takes its devices in the same order, so runs that end early leave out the same devices each time.

const (
	comparedRuns = 400       // how many future runs are searched for the shortest one
	maxCounted   = 1_000_000 // devices are not counted if a run has time for more than these
	countedPage  = 1000
	recentRuns   = 5 // how many past runs are searched for one that has stopped creating operations
)

// shortestRun returns the least time that a run has until its commands expire or the next run ends it.
func (p *plan) shortestRun(now time.Time) time.Duration {
	shortest := time.Duration(math.MaxInt64)
	if p.expiresAfter > 0 {
		shortest = p.expiresAfter
	}
	due := p.next(now)
	for range comparedRuns {
		following := p.next(due)
		if due.IsZero() || following.IsZero() {
			break
		}
		shortest = min(shortest, following.Sub(due))
		due = following
	}
	return shortest
}

// assumedSpacing is the time per device that a run needs at worst if its spacing is shorter, because a busy node creates
// operations more slowly than an idle one.
const assumedSpacing = time.Millisecond

// checkSpacing rejects a schedule whose runs would end before they have reached the devices that it selects now.
func (s *Service) checkSpacing(ctx context.Context, tenant string, p *plan) error {
	available := p.shortestRun(s.now())
	spacing := max(p.spacing, assumedSpacing)
	reached := int64((available-1)/spacing) + 1
	if reached > maxCounted {
		return nil
	}
	selected := map[ids.Object]bool{}
	return s.bulk(tenant).Store().NewSelector(countedPage, func(devices []ids.Object) error {
		for _, id := range devices {
			selected[id] = true
		}
		if int64(len(selected)) <= reached {
			return nil
		}
		return invalid("spacing", "a run ends after %s, so with a spacing of %s it would reach only %s, and the schedule selects more. "+
			"Shorten the spacing, or give the runs more time.",
			human.ExactDuration(available), human.ExactDuration(spacing), human.Count(reached, "device"))
	}).Run(ctx, &p.selection)
}

// shortfall returns a warning if the newest run that has stopped creating operations did not reach all of its devices.
func (h history) shortfall() (string, error) {
	runs, err := h.readRuns(math.MaxInt64, recentRuns)
	if err != nil {
		return "", err
	}
	for _, run := range runs {
		if run.BulkOperation == 0 {
			continue
		}
		j, err := h.jobs.ReadJob(h.state, run.BulkOperation)
		switch {
		case errors.Is(err, api.ErrNotFound):
		case err != nil:
			return "", err
		case j.Unreached() > 0:
			return fmt.Sprintf("Run %d ended before it had reached %d of its %s. Shorten the spacing, or give the runs more time.",
				run.Number, j.Unreached(), human.Count(j.Counts.Total(), "device")), nil
		case j.Step() >= campaigns.Watching:
			return "", nil
		}
	}
	return "", nil
}
