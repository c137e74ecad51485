package fleetseriestest_test

import (
	"cmp"
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/service/telemetry"
	"dormouse/node/service/telemetry/fleetseries"
)

// TestChartAgreesWithTheListOfMeasurements computes charts of random fleets naively, from what
// /measurement/measurements lists.
func TestChartAgreesWithTheListOfMeasurements(t *testing.T) {
	suite.Integration(t)
	seeds := []uint64{1, 2, seedtest.Next(t)}
	for !testing.Short() && len(seeds) < 25 {
		seeds = append(seeds, seedtest.Next(t))
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("SEED=", seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) { compareWithModel(t, rand.New(rand.NewPCG(seed, 0))) })
		})
	}
}

func pick[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

func compareWithModel(t *testing.T, r *rand.Rand) {
	f := newFleet(t, pick(r, 1, 3, 12, 20))
	// The values lie around the border of two stored spans of time, and end now or long ago.
	border := time.UnixMilli(series.BucketOf(time.Now().UnixMilli()).End())
	<-time.After(time.Until(border.Add(pick(r, 40*time.Hour, 60*time.Hour, 600*time.Hour)))) // on the clock of synctest
	all := randomMeasurements(r, f.devices+1, border)                                        // the filter does not find the last device
	r.Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	for _, some := range [][]platform.Measurement{all[:len(all)*3/4], all[len(all)*3/4:]} {
		f.node.Rules = nil
		f.store(some...)
		f.node.Rules = []telemetry.Rule{{Data: telemetry.Measurements, Type: "hidden", Since: border.UnixMilli()}}
		list, err := f.node.Measurements(t.Context(), api.MeasurementFilter{}, api.Page{Size: len(all)})
		if err != nil {
			t.Fatal(err)
		}
		for range 4 {
			q := randomQuery(r, border)
			f.compare(q, f.chart(q), list.Items)
		}
		for shard := range ids.Shard(f.Shards) { // it packs the rows; the other values come late
			at, _ := f.node.Options.Door.Led(shard)
			if err := f.node.KeepShard(t.Context(), at); err != nil {
				t.Fatal(err)
			}
		}
	}
}

func randomMeasurements(r *rand.Rand, devices int, around time.Time) (all []platform.Measurement) {
	for i := range devices {
		unit, pause := pick(r, "Cel", "Cel", "Cel", "Far", ""), pick(r, 20*time.Minute, time.Hour, 7*time.Hour, 30*time.Hour)
		for at := around.Add(-80 * time.Hour).Truncate(time.Hour); at.Before(around.Add(40 * time.Hour)); at = at.Add(pick(r, pause, pause, pause, 0, time.Millisecond, 4*pause)) {
			value := pick[any](r, r.IntN(40), float64(r.IntN(4000)-1000)/100, r.NormFloat64())
			m := newMeasurement(i, pick(r, "T", "T", "T", "T_1", "Tx"), pick(r, unit, unit, unit, unit, unit, "K"), at, value)
			if r.IntN(4) == 0 {
				m.Series, m.Values = slices.Insert(m.Series, 0, series.Series{Fragment: "other", Name: "T"}), slices.Insert(m.Values, 0, series.Int(999))
			}
			m.Type = pick(r, "t", "t", "t", "hidden")
			all = append(all, m)
		}
	}
	return all
}

func randomQuery(r *rand.Rand, around time.Time) fleetseries.Query {
	zone, _ := api.LoadZone(pick(r, "UTC", "Asia/Kathmandu", "America/St_Johns"))
	from := around.Add(time.Duration(r.IntN(70)-50) * time.Hour).Truncate(pick(r, time.Hour, time.Millisecond))
	interval, _ := series.ParseInterval(pick(r, "", "20m", "1h", "7h", "1d"))
	return fleetseries.Query{
		Series: "t.T", WithInstances: r.IntN(2) == 0, Unit: pick(r, "", "", "Cel", fleetseries.NoUnit), NoHold: r.IntN(4) == 0,
		From: from, To: from.Add(pick(r, time.Hour, 24*time.Hour, 70*time.Hour)), Zone: zone, Interval: interval,
	}
}

type modelSensor struct{ unit, source, series string }

type modelValue struct {
	at    time.Time
	value float64
}

// modelRow is a fleetseries.Row with floats.
type modelRow struct {
	time                  time.Time
	min, mean, max        float64
	values, sensors, held int
}

// modelRows returns the buckets in which a sensor counts. Its values are in order of time.
func modelRows(q fleetseries.Query, starts []time.Time, values []modelValue) (rows []modelRow) {
	for i, from := range starts[:len(starts)-1] {
		var before []modelValue
		row := modelRow{time: from, min: math.Inf(1), max: math.Inf(-1), sensors: 1}
		for _, v := range values {
			if v.at.Before(from) {
				before = append(before, v)
			} else if v.at.Before(starts[i+1]) {
				row.min, row.mean, row.max, row.values = min(row.min, v.value), row.mean+v.value, max(row.max, v.value), row.values+1
			}
		}
		if row.values > 0 {
			row.mean /= float64(row.values)
			rows = append(rows, row)
		} else if len(before) > 0 && !q.NoHold && !from.After(time.Now()) {
			last, hold := before[len(before)-1], 2*time.Hour
			before = slices.DeleteFunc(before, func(v modelValue) bool { return v.at.Equal(last.at) })
			if n := len(before); n > 0 && last.at.Sub(before[n-1].at) <= 25*time.Hour {
				hold = max(hold, 2*last.at.Sub(before[n-1].at))
			}
			if from.Sub(last.at) < hold {
				rows = append(rows, modelRow{from, last.value, last.value, last.value, 0, 1, 1})
			}
		}
	}
	return rows
}

// modelSensors returns the rows of each sensor that counts somewhere.
func (f *fleet) modelSensors(q fleetseries.Query, interval series.Interval, list []platform.Measurement) map[modelSensor][]modelRow {
	starts := []time.Time{q.From}
	for at := q.From.Truncate(5 * time.Second).Add(5 * time.Second); at.Before(q.To); at = at.Add(5 * time.Second) {
		if (interval.Unit == 's' || at.Second() == 0) && interval.StartIn(at, q.Zone).Equal(at) {
			starts = append(starts, at)
		}
	}
	values := map[modelSensor][]modelValue{}
	for _, m := range list {
		for i, s := range m.Series {
			if name := s.Fragment + "." + s.Name; m.Source != device(f.devices) && (name == "t.T" || q.WithInstances && name == "t.T_1") {
				sensor := modelSensor{cmp.Or(s.Unit, "none"), m.Source.String(), name}
				values[sensor] = append(values[sensor], modelValue{m.Time, m.Values[i].Float64()})
			}
		}
	}
	sensors := map[modelSensor][]modelRow{}
	for sensor, own := range values {
		if rows := modelRows(q, append(starts, q.To), own); len(rows) > 0 {
			sensors[sensor] = rows
		}
	}
	return sensors
}

func (f *fleet) compare(q fleetseries.Query, c fleetseries.Chart, list []platform.Measurement) {
	interval, _ := series.ParseInterval(c.Interval)
	sensors := f.modelSensors(q, interval, list)
	units, band := map[string]int{}, map[int64]modelRow{}
	for sensor, rows := range sensors {
		if units[sensor.unit]++; sensor.unit != c.Unit {
			continue
		}
		for _, r := range rows {
			if sum, found := band[r.time.UnixMilli()]; found {
				r = modelRow{r.time, min(r.min, sum.min), r.mean + sum.mean, max(r.max, sum.max), r.values + sum.values, 1 + sum.sensors, r.held + sum.held}
			}
			band[r.time.UnixMilli()] = r
		}
	}
	counted := c.Sensors
	for _, other := range c.OtherUnits {
		if counted += other.Sensors; other.Sensors != units[other.Unit] || q.Unit == "" && other.Sensors > c.Sensors {
			f.t.Fatalf("%+v: left out %v beside %s, want %v", q, c.OtherUnits, c.Unit, units)
		}
	}
	if counted != len(sensors) || c.Sensors != units[c.Unit] || len(c.Rows) != len(band) || c.Sensors <= fleetseries.MaxLines && len(c.Lines) != c.Sensors {
		f.t.Fatalf("%+v: %d sensors, %d lines and %d rows, want %v and %d rows", q, c.Sensors, len(c.Lines), len(c.Rows), units, len(band))
	}
	for _, row := range c.Rows {
		want := band[row.Time.UnixMilli()]
		want.mean /= float64(want.sensors)
		f.compareRow(q, row, want)
		if row.Min.Compare(c.Lowest.Value) < 0 || row.Max.Compare(c.Highest.Value) > 0 {
			f.t.Fatalf("%+v: %+v lies beyond %+v or %+v", q, row, c.Lowest, c.Highest)
		}
	}
	for _, line := range c.Lines {
		want := slices.DeleteFunc(sensors[modelSensor{c.Unit, line.Source, line.Series}], func(r modelRow) bool { return r.held > 0 })
		if len(line.Points) != len(want) {
			f.t.Fatalf("%+v: %+v has %d points, want %d", q, line.Sensor, len(line.Points), len(want))
		}
		for i, p := range line.Points {
			f.compareRow(q, fleetseries.Row{Point: p, Sensors: 1}, want[i])
		}
	}
}

func (f *fleet) compareRow(q fleetseries.Query, row fleetseries.Row, want modelRow) {
	got := modelRow{want.time, row.Min.Float64(), want.mean, row.Max.Float64(), int(row.Values), row.Sensors, row.Held}
	if got != want || !row.Time.Equal(want.time) || math.Abs(row.Mean-want.mean) > 1e-9 {
		f.t.Fatalf("%+v:\n got %+v\nwant %+v", q, row, want)
	}
}
