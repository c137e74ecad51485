package erasure

import (
	"context"
	"fmt"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// ReviewMove returns the effect that a user must confirm if the tenant to has erased the name of one of the devices until a
// later time than the tenant from, because the move then erases the device's older data. Both tenants are given by their IDs.
// It also returns an audit entry for each device that loses data.
func (s *Service) ReviewMove(ctx context.Context, from, to string, devices []ids.Object) ([]platform.Effect, []api.ErasureEntry, error) {
	var total api.ErasureCounts
	var losers []api.ErasureEntry
	for _, device := range devices {
		args, n, err := s.In(access.Stored(from)).countLossByMove(ctx, access.Stored(to), device)
		if err != nil {
			return nil, nil, err
		}
		if n != (api.ErasureCounts{}) {
			losers = append(losers, args.entry(access.Stored(to), n))
			total = total.Plus(n)
		}
	}
	if len(losers) == 0 {
		return nil, nil, nil
	}
	others := ""
	if len(losers) > 1 {
		others = ", and has cut-offs for " + human.Count(int64(len(losers)-1), "more moving device")
	}
	message := fmt.Sprintf("The tenant %q has erased the endpoint name %q until %s%s. The move therefore erases the older data for good: %s.",
		to, losers[0].Endpoint, showTime(losers[0].Until, time.UTC), others, total)
	return []platform.Effect{EffectOf(message, total)}, losers, nil
}

// countLossByMove counts the data of a device that lies before another tenant's cut-off, and would move with the device.
func (s *Service) countLossByMove(ctx context.Context, to string, device ids.Object) (args deviceArgs, n api.ErasureCounts, err error) {
	theirs, err := s.In(to).readCutoff(device)
	if err != nil || theirs.Until.IsZero() {
		return args, n, err
	}
	ours, err := s.readCutoff(device)
	if err != nil || !theirs.Until.After(ours.Until) {
		return args, n, err
	}
	args = deviceArgs{Device: device, Endpoint: theirs.Endpoint, Until: theirs.Until}
	n, err = countErasure.Call(ctx, s, args)
	n.Payloads = 0 // these two never move
	n.DeadLetters = 0
	return args, n, err
}
