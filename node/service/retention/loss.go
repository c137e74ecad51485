package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/service/telemetry"
)

// findLoss searches the data within x for items whose earlier expiry needs a confirmation. It returns an effect without a kind and a name, which is
// empty if there is no such data.
func (s *Service) findLoss(ctx context.Context, tenant string, c change, x exposure) (api.ConfigEffect, error) {
	if x.isEmpty() {
		return api.ConfigEffect{}, nil
	}
	now := s.Stores.Env.MaintenanceTime(time.Now())
	found, err := s.count(ctx, tenant, c, x, now)
	return describeLoss(found, now), err
}

func (s *Service) count(ctx context.Context, tenant string, c change, x exposure, now time.Time) (found telemetry.Expiring, err error) {
	slices.Sort(x.sources)
	x.sources = slices.Compact(x.sources)
	shortening := telemetry.Shortening{
		Before: c.before.cutoffs(now), After: c.after.cutoffs(now), Regrouping: c.regrouping,
		Kinds: x.kinds & telemetry.AllData, From: cutoff(now, x.longest), To: cutoff(now, x.shortest), Sources: x.sources,
	}
	if c.intended != nil {
		shortening.Intended = new(c.intended.cutoffs(now))
		shortening.To = now.AddDate(1, 0, 0).UnixMilli() // data can lie in the future
	}
	if shortening.Kinds != 0 {
		found, err = s.Stores.Telemetry(tenant).CountExpiring(ctx, shortening)
	}
	if err != nil || x.kinds&operationData == 0 {
		return found, err
	}
	operations, err := s.countOperations(ctx, tenant, c, x, now)
	found.Add(operations)
	return found, err
}

func describeLoss(found telemetry.Expiring, now time.Time) (e api.ConfigEffect) {
	if found.Total() == 0 && found.IsSample {
		e.DataLoss = "there is too much data to examine all of it, and the part that was not examined may expire"
	}
	if found.Total() == 0 {
		return e
	}
	e.Counts = map[string]int64{}
	var amounts []string
	for i, n := range []int64{found.Measurements, found.Events, found.Alarms, found.Operations} {
		noun := kindNames[i]
		if n == 1 {
			noun = strings.TrimSuffix(noun, "s")
		}
		if n > 0 {
			e.Counts[kindNames[i]] = n
			amounts = append(amounts, fmt.Sprintf("%d %s", n, noun))
		}
	}
	about := ""
	if found.IsSample {
		about = "about "
	}
	amount := about + strings.Join(amounts, " and ")
	date := func(ms int64) string { return time.UnixMilli(ms).UTC().Format(time.DateOnly) }
	atOnce := fmt.Sprintf("from between %s and %s would expire at once", date(found.Oldest), date(found.Cutoff))
	first := time.UnixMilli(now.UnixMilli() + found.Margin).UTC()
	switch {
	case found.AtOnce >= found.Total():
		e.DataLoss = amount + " " + atOnce
	case found.AtOnce > 0:
		e.DataLoss = fmt.Sprintf("%s would be kept for a shorter time, and %s%d of them %s", amount, about, found.AtOnce, atOnce)
	case found.IsSample: // an item that was not examined may expire earlier
		e.DataLoss = fmt.Sprintf("%s would be kept for a shorter time, and the first would expire on %s or earlier", amount, first.Format(time.DateOnly))
	default:
		e.DataLoss = fmt.Sprintf("%s would be kept for a shorter time, and the first would expire on %s", amount, first.Format(time.DateOnly))
		e.UndoUntil = first
	}
	return e
}
