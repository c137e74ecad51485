package telemetry_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

func TestSeriesHaveTheNewestUnit(t *testing.T) {
	n, ctx := newNode(), context.Background()
	for i, unit := range []string{"C", "K", "C", "F"} {
		m := temperature(1, now.Add(time.Duration(i-9)*time.Hour), 1)
		m.Series[0].Unit = unit
		late := temperature(1, now.Add(time.Duration(-20-i)*time.Hour), 1)
		late.Series[0].Unit = fmt.Sprint("late ", i)
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m, late}))
		if all := must[[]series.Series](t)(n.SupportedSeries(ctx, 1)); len(all) != 1 || all[0].Unit != unit {
			t.Errorf("after %s, supported are %v", unit, all)
		}
		for _, q := range []api.SeriesQuery{{Source: 1}, {Source: 1, Revert: true}, {Source: 1, From: now}} {
			if all := must[platform.SeriesTable](t)(n.Series(ctx, q)).Series; q.From == now && len(all) != 1 || all[0].Unit != unit {
				t.Errorf("after %s, %+v has %v", unit, q, all)
			}
		}
	}
	if all := must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: 1, To: now.Add(-450 * time.Minute)})).Series; all[0].Unit != "K" {
		t.Errorf("a range that ends with K has %v", all)
	}
}

func TestSumsDoNotMixUnits(t *testing.T) {
	n, ctx := newNode(), context.Background()
	day := now.Truncate(24 * time.Hour).Add(-24 * time.Hour)
	for i, unit := range []string{"l", "L", "m3"} {
		m := temperature(1, day.Add(time.Duration(i)*time.Hour), []int64{400, 600, 2}[i])
		m.Series[0].Unit = unit
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m}))
	}
	q := api.SeriesQuery{Source: 1, Interval: series.Interval{Count: 1, Unit: 'd'}}
	table := must[platform.SeriesTable](t)(n.Series(ctx, q))
	var sums []string
	for i, cell := range table.Rows[0].Cells {
		sum, _ := cell.Value("sum")
		sums = append(sums, sum.String()+" "+table.Series[i].Unit)
	}
	if fmt.Sprint(sums) != "[2 m3 1000 l]" {
		t.Errorf("the sums are %v", sums)
	}
}

// wide is a measurement with many series of a fragment, each of the value 1.
func wide(at time.Time, fragment string, count int) platform.Measurement {
	m := platform.Measurement{Source: 1, Time: at, Type: "wide"}
	for i := range count {
		m.Series, m.Values = append(m.Series, series.Series{Fragment: fragment, Name: fmt.Sprint(i)}), append(m.Values, series.Int(1))
	}
	return m
}

func TestSeriesAreBounded(t *testing.T) {
	suite.Integration(t)
	n, ctx := newNode(), context.Background()
	var all []platform.Measurement
	for i := range 300 { // two at each time
		all = append(all, wide(now.Add(time.Duration(i/2)*time.Second), "a", 100))
	}
	must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, all))
	for _, revert := range []bool{false, true} { // more values than one part has
		table := must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: 1, Revert: revert}))
		if len(table.Rows) != 150 || table.Truncated {
			t.Fatalf("%d rows, truncated %v", len(table.Rows), table.Truncated)
		}
		for _, row := range table.Rows {
			if len(row.Cells) != 100 || row.Cells[99].Count != 2 {
				t.Fatalf("the row of %s lacks values", row.Time)
			}
		}
	}
	addNames := func(fragments ...string) {
		for _, fragment := range fragments {
			must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{wide(now, fragment, 1000)}))
		}
	}
	addNames("b", "c")
	if table := must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: 1})); !table.Truncated || len(table.Rows) != platform.MaxSeriesCells/2100 {
		t.Errorf("%d series: %d rows, truncated %v", len(table.Series), len(table.Rows), table.Truncated)
	}
	addNames("d", "e", "f", "g", "h", "i", "j", "k")
	if _, err := n.Series(ctx, api.SeriesQuery{Source: 1}); !errors.Is(err, api.ErrUnprocessable) {
		t.Errorf("more than 10 000 series: %v", err)
	}
	if table := must[platform.SeriesTable](t)(n.Series(ctx, api.SeriesQuery{Source: 1, Series: []string{"a.1"}})); len(table.Rows) != 150 {
		t.Errorf("one of them has %d rows", len(table.Rows))
	}
}
