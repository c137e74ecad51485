package erasure

import (
	"context"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/history"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/reading"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// A fast clock dates readings from before the cut-off after it. An erasure deletes those that are stored. The cut-off
// itself does not move, because it would discard the readings of the same hours once the clock has been set. It only
// remembers their dates, for a recovery from an earlier backup and for the repetition of the erasure after a restore.

// misdated describes the stored data that is dated after the cut-off, but may have been reported before it.
type misdated struct {
	spans  history.Misdated // only those that have data
	counts api.ErasureCounts
}

// findMisdated looks for the data that a device's fast clock has dated after a.Until.
func (s *Service) findMisdated(ctx context.Context, a deviceArgs) (m misdated, err error) {
	place, found, err := s.placeOf(a.Device)
	if err != nil || !found {
		return m, err
	}
	lead, err := clockLead(&place)
	if err != nil {
		return m, err
	}
	var spans history.Misdated
	for _, span := range reading.MisdatedSpans(a.Until, s.door.Env.RecordTime(time.Now()), lead) {
		spans = append(spans, history.MisdatedSpan{Span: span, Until: a.Until.UnixMilli()})
	}
	return s.countMisdated(ctx, a.Device, spans)
}

// countMisdated counts a device's data in the spans.
func (s *Service) countMisdated(ctx context.Context, device ids.Object, spans history.Misdated) (m misdated, err error) {
	if len(spans) == 0 {
		return m, nil
	}
	place, found, err := s.placeOf(device)
	if err != nil || !found {
		return m, err
	}
	for _, span := range spans {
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

// eraseMisdated stores the spans of an erasure, and then deletes their data.
func (s *Service) eraseMisdated(ctx context.Context, at owner.Here, a *deviceArgs) error {
	if len(a.Misdated) == 0 {
		return nil
	}
	err := at.Tell(ctx, a.Device.Endpoint(), func(reply func(error)) endpoint.Event {
		return &endpoint.RememberMisdated{Tenant: s.tenant, Endpoint: a.Endpoint, Spans: a.Misdated, Reply: reply}
	})
	if err != nil {
		return err
	}
	for _, span := range a.Misdated {
		if err := s.telemetry.In(s.tenant).EraseSpan(ctx, at, a.Device, span.Span); err != nil {
			return err
		}
	}
	return nil
}

// placeOf returns where the tenant has a device's history. found is false if it has no history in the device's shard.
func (s *Service) placeOf(device ids.Object) (p history.Place, found bool, err error) {
	p = history.Place{State: s.state, Shard: s.door.Env.Shards.OfObject(device), Device: device}
	p.Tenant, found, err = history.TenantOf(p.State, p.Shard, s.tenant)
	return p, found, err
}

// presentMisdated returns the API's form of the spans.
func presentMisdated(spans history.Misdated) (ranges []api.MisdatedRange) {
	for _, s := range spans {
		ranges = append(ranges, api.MisdatedRange{From: time.UnixMilli(s.From).UTC(), To: time.UnixMilli(s.To).UTC(), Until: time.UnixMilli(s.Until).UTC()})
	}
	return ranges
}

// parseMisdated validates the API's form of the spans.
func parseMisdated(ranges []api.MisdatedRange) (spans history.Misdated, err error) {
	if len(ranges) > history.MaxMisdated {
		return nil, api.RefuseField(api.ErrUnprocessable, "erasures", "an erasure can have at most %d misdated ranges.", history.MaxMisdated)
	}
	for _, r := range ranges {
		s := history.MisdatedSpan{Span: reading.Span{From: r.From.UnixMilli(), To: r.To.UnixMilli()}, Until: r.Until.UnixMilli()}
		if s.Until <= 0 || s.From <= 0 || s.To <= s.From || s.To > series.MaxTime {
			return nil, api.RefuseField(api.ErrUnprocessable, "erasures", "each misdated range needs valid times in from, to and until, and must not be empty.")
		}
		spans = append(spans, s)
	}
	return spans, nil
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
