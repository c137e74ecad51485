package erasure

import (
	"context"
	"errors"

	"dormouse/actors/decoding"
	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/subscriptions"
)

var countErasure = owner.New("countErasure", owner.Again, (*Service).count)

// count counts what an erasure would remove.
func (s *Service) count(ctx context.Context, at owner.Here, a *deviceArgs) (n api.ErasureCounts, err error) {
	state := s.door.Env.State
	shard := at.Shard()
	j := job{s, at, a.Device, a.Until}
	place, found, err := j.place()
	var amounts history.Amounts
	if err == nil && found {
		amounts, err = place.Count(0, a.Until.UnixMilli(), ctx.Err)
	}
	if err != nil {
		return n, err
	}
	n = countsOf(amounts)
	countJob := func(p *decoding.Place, _ *decoding.Job) error {
		if p.Dead {
			n.DeadLetters++
		} else {
			n.Payloads++
		}
		return nil
	}
	err = errors.Join(
		decoding.EachJobBefore(state, shard, s.tenant, a.Device, a.Until, countJob),
		subscriptions.EachLetterBefore(state, shard, s.tenant, a.Device, a.Until, func([]byte) { n.DeadLetters++ }),
		j.eachPayload(ctx, func([]byte, *wire.Batch) { n.Payloads++ }),
	)
	if err != nil {
		return n, err
	}
	return n, j.countOwnRecords(ctx, &n)
}

func countsOf(a history.Amounts) api.ErasureCounts {
	return api.ErasureCounts{Measurements: a.Measurements, Events: a.Events, ClearedAlarms: a.ClearedAlarms}
}

// countOwnRecords counts the records that belong to whichever tenant has the device, if that is the job's tenant.
func (j job) countOwnRecords(ctx context.Context, n *api.ErasureCounts) error {
	d, err := j.readDevice(j.device)
	if err != nil || d == nil {
		return err
	}
	state := j.door.Env.State
	shard := j.at.Shard()
	id := j.device.Endpoint()
	record, _, err := state.Get(shard, wire.ClassFields, wire.EndpointKey(id), nil)
	fields, _ := decoder.ParseState(record) // a missing or damaged record has no fields
	n.LastValues = int64(len(fields.Fields))
	fields.EraseBefore(j.until)
	n.LastValues -= int64(len(fields.Fields))
	return errors.Join(err,
		endpoint.EachValueBefore(state, shard, id, j.until, func(lwm2m.Path, *endpoint.LastValue) { n.LastValues++ }),
		endpoint.EachLifecycleEventBefore(state, shard, id, j.until, func([]byte) { n.Events++ }),
		j.eachOperation(ctx, func(ids.Operation, *wire.Batch) { n.Operations++ }),
	)
}
