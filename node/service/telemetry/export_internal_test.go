package telemetry

import (
	"context"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/core/owner"
)

// LimitExports replaces the sizes that an export may use, so that a test reaches them with little data.
func (s *Service) LimitExports(run int, spool int64, rowMemory, textMemory int) {
	s.exportLimits = exportLimits{run, spool, rowMemory, textMemory}
}

// KeysInBlocks reads a shard as a node of release 0.7.0 does, and returns the keys of the measurements.
func (s *Service) KeysInBlocks(ctx context.Context, shard ids.Shard, filter api.MeasurementFilter) (keys []series.Key, err error) {
	a := &blockArgs{findArgs: findArgsOf(filter), Bytes: 2000}
	a.In = shard
	for a != nil {
		b, err := s.readBlock(ctx, owner.Here{}, a)
		if err != nil {
			return nil, err
		}
		var key series.Key
		for f := wire.NewFields(b.Rows); f.Len() > 0; {
			key.Time += f.Varint()
			key.Device = b.Devices[f.Uvarint()]
			key.N = uint16(f.Uvarint())
			_, err = series.ParseShape(b.Shapes[f.Uvarint()])
			if err != nil || series.ParseRow(f.Bytes(), new(series.Row)) != nil {
				return nil, series.ErrRecord
			}
			keys = append(keys, key)
		}
		a = b.Rest
	}
	return keys, nil
}

// In St. John's, the clocks used to go back from 00:01 to 23:01, and on Lord Howe Island they change by half an hour.
func TestRememberedPeriodsAgreeWithTheCalendar(t *testing.T) {
	random := seedtest.Rand(t)
	for name, change := range map[string]time.Time{
		"America/St_Johns":    time.Date(1999, 10, 31, 2, 31, 0, 0, time.UTC),
		"Australia/Lord_Howe": time.Date(2026, 4, 4, 15, 0, 0, 0, time.UTC),
	} {
		zone, err := api.LoadZone(name)
		if err != nil {
			t.Fatal(err)
		}
		for every, length := range api.SummaryPeriods {
			p := periodFinder{Periods: api.Periods{Length: length, Zone: zone}}
			for range 1000 {
				at := change.Add(time.Duration(random.Int64N(1<<random.IntN(18))*int64(1-2*random.IntN(2))) * 30 * time.Second)
				got := p.of(at.UnixMilli())
				if want := length.StartIn(at, zone); got.start != want.UnixMilli() || got.end <= at.UnixMilli() {
					t.Fatalf("%s, %s: %s is in the period %v, but that should begin at %s", name, every, at, got, want)
				}
			}
		}
	}
}
