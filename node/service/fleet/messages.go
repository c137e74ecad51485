package fleet

import (
	"context"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/trace"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// messagesArgs requests a page of the CoAP exchanges that were recorded for a device. The field Most limits
// the page's length. The field Before selects the exchanges with lower sequence numbers, or the newest
// exchanges if it is 0.
type messagesArgs struct {
	ID     ids.Object `json:"id"`
	Before uint64     `json:"before,omitempty"`
	Most   int        `json:"most"`
}

func (a messagesArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

// messagesResult holds the recorded exchanges of a device, as its shard's leader returns them.
type messagesResult struct {
	Endpoint  string           `json:"endpoint"`
	Until     time.Time        `json:"until,omitzero"`
	Waits     bool             `json:"waits,omitempty"`
	Since     time.Time        `json:"since,omitzero"`
	Exchanges []trace.Exchange `json:"exchanges,omitempty"`
	More      bool             `json:"more,omitempty"`
}

// readMessages is the call that fetches a device's recorded CoAP exchanges. Although it is read-only, it must
// run at the leader of the device's shard, because only that node has the recording.
var readMessages = owner.New("readMessages", owner.Again, (*Fleet).readMessages)

// Messages implements api.Devices.
func (f *Fleet) Messages(ctx context.Context, id ids.Object, before uint64, most int) (m api.Messages, err error) {
	got, err := readMessages.Call(ctx, f, messagesArgs{id, before, most})
	return api.Messages{
		Endpoint: got.Endpoint, Until: got.Until, Waits: got.Waits, Since: got.Since, Exchanges: got.Exchanges, More: got.More,
		Registry: f.env.ModelOf(f.whose.tenant),
	}, err
}

// readMessages returns a page of a device's recorded CoAP exchanges. It queries the tracer on the shard's
// goroutine, because the query needs Shard.Era, which identifies this node's current period as the shard's
// leader.
func (f *Fleet) readMessages(ctx context.Context, at owner.Here, a *messagesArgs) (messagesResult, error) {
	e := a.ID.Endpoint()
	r, found, err := f.records(e)
	if err == nil && !found {
		err = noObject(a.ID)
	}
	if err != nil || f.env.Tracer == nil {
		return messagesResult{}, err
	}
	return owner.Result(func(got *messagesResult) error {
		got.Endpoint = r.Record.Name
		got.Until, got.Waits = r.Contact.TracedUntil(time.Now())
		done := make(chan error, 1)
		return owner.Settled(ctx, done, at.Do(func(_ time.Time, s *endpoint.Shard, _ *endpoint.Effects) {
			got.Since, got.Exchanges, got.More = f.env.Tracer.Of(e, s.Era, a.Before, a.Most)
			done <- nil
		}, func(err error) { done <- err }))
	})
}

// recordArgs requests that the recording of a device's messages be turned on or off.
type recordArgs struct {
	ID ids.Object `json:"id"`
	On bool       `json:"on"`
}

func (a recordArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.OfObject(a.ID) }

var recordMessages = owner.New("recordMessages", owner.Again, (*Fleet).recordMessages)

// Record implements api.Devices.
func (f *Fleet) Record(ctx context.Context, id ids.Object, on bool) (until time.Time, err error) {
	return recordMessages.Call(ctx, f, recordArgs{id, on})
}

func (f *Fleet) recordMessages(ctx context.Context, at owner.Here, a *recordArgs) (time.Time, error) {
	until, err := owner.Result(func(until *time.Time) error {
		return f.tell(ctx, at, a.ID, func(reply func(error)) endpoint.Event {
			return &endpoint.Trace{On: a.On, Reply: func(t time.Time, err error) { *until = t.UTC(); reply(err) }}
		})
	})
	if err != nil || !a.On {
		return time.Time{}, err
	}
	return until, nil
}

// startFirstRecording starts recording the first messages of a device that a user has just added by
// hand. A failure is ignored, because the device has been added regardless.
func (f *Fleet) startFirstRecording(at owner.Here, id ids.Endpoint) {
	_ = at.Post(id, &endpoint.Trace{On: true, First: true, Reply: func(time.Time, error) {}})
}
