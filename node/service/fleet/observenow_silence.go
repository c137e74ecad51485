package fleet

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// silenceTimersDelay lets a new leader serve its devices first. Each one that sends a message gets its timer anyway.
const silenceTimersDelay = 45 * time.Second

// setSilenceTimers is the job that finds the devices of a shard for which Contact.LacksSilenceTimer is true.
func (s *ObserveNow) setSilenceTimers(ctx context.Context, at owner.Here) (time.Time, error) {
	env := s.door.Env
	err := owner.Sweep(ctx, env.State, at.Shard(), wire.ClassContact, func(records []owner.ScannedRecord) error {
		s.door.YieldToDevices(ctx, time.Second)
		now := time.Now()
		for _, r := range records {
			var c endpoint.Contact
			id, err := ids.ParseEndpoint(r.Key)
			if err != nil || c.Parse(r.Value) != nil || !c.LacksSilenceTimer(now, env.Settings()) {
				continue
			}
			err = at.Post(id, endpoint.Replan{})
			if err != nil {
				return err
			}
			timing.Sleep(ctx, pausePerDevice)
		}
		return nil
	})
	return time.Now().AddDate(1, 0, 0), err // once in each leadership is enough
}
