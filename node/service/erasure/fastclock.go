package erasure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/human"
	"dormouse/node/api"
)

// A fast clock dates readings from before the cut-off after it. An erasure deletes those that are stored. The cut-off
// itself does not move, because it would discard the readings of the same hours once the clock has been set.

// misdated describes the stored data that is dated after the cut-off, but may have been reported before it.
type misdated struct {
	spans  []reading.Span // only those that have data
	counts api.ErasureCounts
}

// findMisdated looks for the data that a device's fast clock has dated after a.Until.
func (s *Service) findMisdated(ctx context.Context, a deviceArgs) (m misdated, err error) {
	shard := s.door.Env.Shards.OfObject(a.Device)
	tenant, found, err := history.TenantOf(s.state, shard, s.tenant)
	if err != nil || !found {
		return m, err
	}
	place := history.Place{State: s.state, Shard: shard, Tenant: tenant, Device: a.Device}
	lead, err := clockLead(&place)
	if err != nil {
		return m, err
	}
	for _, span := range reading.MisdatedSpans(a.Until, s.door.Env.RecordTime(time.Now()), lead) {
		amounts, err := place.Count(span.From, span.To, ctx.Err)
		if err != nil {
			return m, err
		}
		if amounts != (history.Amounts{}) {
			m.spans = append(m.spans, span)
			m.counts = m.counts.Plus(countsOf(amounts))
		}
	}
	return m, nil
}

// clockLead returns by how much a device's clock dates its stored readings ahead, according to the reading that has
// arrived last. The result is 0 if the server has replaced that reading's timestamp.
func clockLead(place *history.Place) (time.Duration, error) {
	var last reading.Time
	consider := func(t reading.Time) {
		if t.Stamp != 0 && (t.Arrival > last.Arrival || t.Arrival == last.Arrival && t.Stamp > last.Stamp) {
			last = t
		}
	}
	id := place.Device.Endpoint()
	record, _, readErr := place.State.Get(place.Shard, wire.ClassFields, wire.EndpointKey(id), nil)
	fields, _ := decoder.ParseState(record) // a missing or damaged record has no fields
	for _, field := range fields.Fields {
		consider(field.Time)
	}
	scanErr := endpoint.EachIntactValue(place.State, place.Shard, id, func(_ lwm2m.Path, v *endpoint.LastValue) {
		if v.Stamped {
			consider(reading.TimeOf(v.At, v.Received))
		}
	})
	err := errors.Join(readErr, scanErr)
	if err != nil || last.Stamp <= last.Arrival {
		return 0, err
	}
	stamp := time.Unix(0, last.Stamp).UnixMilli()
	stored, err := place.Count(stamp, stamp+1, func() error { return nil })
	if err != nil || stored == (history.Amounts{}) {
		return 0, err
	}
	return time.Duration(last.Stamp - last.Arrival), nil
}

// describe returns a sentence for the confirmation with a leading blank, or "" if nothing is misdated.
func (m misdated) describe(zone *time.Location) string {
	if len(m.spans) == 0 {
		return ""
	}
	return fmt.Sprintf(" The numbers include %s and %s with dates from %s on, because a fast clock has dated them ahead.",
		human.Count(m.counts.Measurements, "measurement"), human.Count(m.counts.Events, "event"), showTime(time.UnixMilli(m.spans[0].From), zone))
}
