package endpoint

import (
	"slices"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/retraction"
)

func TestDecodingAgainRetractsOnlyWhatItReplaces(t *testing.T) {
	m := newScriptedMeter(t)
	at := m.now.Add(-time.Hour).UnixMilli()
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(1, m.now, time.Second)))
	m.decodeOldest([]int64{at}, 10)
	var name retraction.SeriesPrint
	wantedKind := retraction.Replaced
	decodeAgain := func(value int) (marks []retraction.Mark) {
		record := m.store.classes[wire.ClassPayload][0]
		k, err := decoder.ParseKept(record.Key, record.Value)
		m.expectNoError(err)
		result := m.logResult(k.Payload, []int64{at}, value)
		name = retraction.PrintsOf(&result.Measurements[0].Shape)[0]
		known := len(m.store.classes[wire.ClassRetraction])
		m.handle(&DecodedAgain{Key: record.Key, Result: result, Reply: m.expectNoError})
		for _, added := range m.store.classes[wire.ClassRetraction][known:] {
			e, err := retraction.Parse(added.Key, added.Value)
			m.expectNoError(err)
			if e.Kind != wantedKind {
				t.Errorf("the entry has the kind %d, want %d", e.Kind, wantedKind)
			}
			marks = append(marks, e.Marks...)
		}
		return marks
	}
	expect := func(situation string, got []retraction.Mark, want ...retraction.Mark) {
		t.Helper()
		if !slices.Equal(got, want) {
			t.Errorf("%s: the marks are %v, want %v", situation, got, want)
		}
	}
	expect("without an archive", decodeAgain(11))
	m.handle(&Record{Reply: m.expectNoError, Do: func(now time.Time, _ *history.Recorder, b *wire.Batch) error {
		return m.e.shard.Data().Retract(now, retraction.Entry{Kind: retraction.Start}, b)
	}})
	expect("the same value", decodeAgain(11))
	expect("another value", decodeAgain(12), name.MarkValue(at, series.Int(11)), name.MarkValue(at, series.Int(12)))
	m.handle(&Record{Reply: m.expectNoError, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
		_, err := r.Remove(at, at+1, func(*series.Point, *series.Shape) bool { return true }, b)
		return err
	}})
	expect("a value that only the archive has", decodeAgain(13), name.MarkAll(at))
	wantedKind = retraction.Redated
	at -= 1000
	expect("another time", decodeAgain(14), name.MarkValue(at+1000, series.Int(13)), name.MarkValue(at, series.Int(14)))
}
