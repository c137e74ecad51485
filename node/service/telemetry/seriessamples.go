package telemetry

import (
	"context"
	"slices"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/internal/domain/metering"
	"dormouse/node/core/owner"
	"dormouse/node/core/present"
	"dormouse/node/service/consumption"
	"dormouse/node/service/telemetry/fleetseries"
)

var sampleSeries = owner.New("sampleSeries", owner.Again, onSnapshot((*Service).sampleSeries))

const (
	// longSample is the number of a device's newest measurements that are examined, for the first longSamples devices
	// of each series in one call.
	longSample  = 500
	longSamples = 10
	// shortSample applies to all further devices. It is enough to notice a device whose readings are of the other kind.
	shortSample = 100
)

// SampleSeries lists the series and units of some devices of one shard, and guesses the kind of each series from the
// newest readings of each device. It implements consumption.Reader.
func (s *Service) SampleSeries(ctx context.Context, d fleetseries.Devices) (consumption.SamplePart, error) {
	return sampleSeries.Call(ctx, s, d)
}

func (s *Service) sampleSeries(ctx context.Context, _ owner.Here, d *fleetseries.Devices) (part consumption.SamplePart, err error) {
	done, err := awaitTurnToRead(ctx)
	if err != nil {
		return part, err
	}
	defer done()
	stored, err := s.measurementsIn(ctx, d, 0, series.MaxTime+1)
	if err != nil {
		return part, err
	}
	defer stored.close()
	for i := 0; i < len(d.IDs) && !stored.isEmpty(); i++ {
		err = stored.sampleDevice(ctx, new(stored.placeOf(d.IDs[i])), &part)
		if err != nil {
			return part, err
		}
	}
	return part, nil
}

// sampleDevice adds the series of a device to the part.
func (m *shardMeasurements) sampleDevice(ctx context.Context, place *history.Place, part *consumption.SamplePart) error {
	table, shapes, err := loadShapes(ctx, place, m.shared)
	if err != nil {
		return err
	}
	counted := map[series.Series]bool{}
	size := shortSample
	for i := range shapes {
		for _, one := range shapes[i].Series {
			if sample := part.Sample(one.Fragment+"."+one.Name, one.Unit); sample != nil && !counted[one] {
				counted[one] = true
				sample.Devices++
				if len(sample.Guesses) < longSamples {
					size = longSample
				}
			}
		}
	}
	if len(counted) == 0 {
		return nil
	}
	readings, err := m.newestReadings(place, table, size)
	for one := range counted {
		slices.Reverse(readings[one])
		samples := metering.SamplesOf(readings[one])
		kind, interval := metering.Guess(samples)
		sample := part.Sample(one.Fragment+"."+one.Name, one.Unit)
		sample.Guesses = append(sample.Guesses, consumption.Guess{
			Kind: kind, Interval: interval, Level: metering.HighLevel(samples),
			Restarts: kind == "" && metering.Accumulates(samples),
		})
	}
	return err
}

// newestReadings returns the values of the device's newest count measurements by series, newest first.
func (m *shardMeasurements) newestReadings(place *history.Place, shapes *history.ShapeTable, count int) (map[series.Series][]metering.Reading, error) {
	readings := map[series.Series][]metering.Reading{}
	read := 0
	for p, err := range place.Points(m.from, m.to, true, nil) {
		read++
		if err != nil || read > count {
			return readings, err
		}
		shape, err := shapes.Of(&p.Row)
		if err != nil {
			return readings, err
		}
		if shape == nil || len(shape.Series) != len(p.Values) {
			continue
		}
		for i, one := range shape.Series {
			readings[one] = append(readings[one], metering.NewReading(p.Time, present.DeviceTime(&p.Row), p.Values[i]))
		}
	}
	return readings, nil
}
