package fleet

import (
	"context"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/internal/domain/traffic"
	"dormouse/node/core/owner"
)

// maxLateTraffic limits the reports that wait for their devices' leaders. Further reports are dropped.
const maxLateTraffic = 1024

// LateTraffic takes the counts of repeated handshake messages from the node that has answered them to their devices.
type LateTraffic struct{ waiting chan lateTrafficArgs }

// NewLateTraffic returns an empty queue.
func NewLateTraffic() LateTraffic { return LateTraffic{make(chan lateTrafficArgs, maxLateTraffic)} }

type lateTrafficArgs struct {
	Endpoint string         `json:"endpoint"`
	Counts   traffic.Counts `json:"counts"`
}

func (a lateTrafficArgs) Shard(env *nodeenv.Base) ids.Shard {
	return env.Shards.Of(env.Key.Endpoint(a.Endpoint))
}

var countTraffic = owner.NewVoid("countTraffic", owner.Once, func(f *Fleet, _ context.Context, at owner.Here, a *lateTrafficArgs) error {
	return at.Post(f.env.Key.Endpoint(a.Endpoint), &endpoint.CountTraffic{Counts: a.Counts})
})

// Add queues a report. It does not block.
func (l LateTraffic) Add(name string, counts traffic.Counts) {
	select {
	case l.waiting <- lateTrafficArgs{name, counts}:
	default:
	}
}

// Run delivers the reports until ctx ends.
func (l LateTraffic) Run(ctx context.Context, f *Fleet) {
	for {
		select {
		case report := <-l.waiting:
			_ = countTraffic.Do(ctx, f, report) // a repetition could count twice
		case <-ctx.Done():
			return
		}
	}
}
