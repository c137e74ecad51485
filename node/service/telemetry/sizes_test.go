package telemetry_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
)

// checkPages reads a list in pages of about 1 MB, and compares it with what was stored.
func checkPages[T any](t *testing.T, want []string, read func(api.Page) (api.List[T], error), text func(T) string) {
	t.Helper()
	for _, most := range []int{0, 1 << 20} {
		var got []string
		for p := (api.Page{Size: 100, MaxBytes: most}); ; {
			list, bytes := must[api.List[T]](t)(read(p)), 0
			for _, item := range list.Items {
				got, bytes = append(got, text(item)), bytes+len(text(item))
			}
			if list.Cut != (list.Cursor != "") || most > 0 && bytes > most*3/2 {
				t.Errorf("%T: a page of %d bytes, cut %v, with the cursor %q", list, bytes, list.Cut, list.Cursor)
			}
			if p.Cursor = list.Cursor; p.Cursor == "" {
				break
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%T in pages of %d bytes: %d items, want %d in order", *new(T), most, len(got), len(want))
		}
	}
}

func TestLargeItemsAreListedWhole(t *testing.T) {
	suite.Integration(t)
	n, ctx := newNode(), context.Background()
	var want []string
	for i := range 36 {
		source, at, text := spread(1+i%3/2), now.Add(time.Duration(i)*time.Second), fmt.Sprintf(`"%d%s"`, i, strings.Repeat("x", i%2*200_000))
		m, other := temperature(source, at, 1), platform.Fragments{{Name: "note", Raw: []byte(text)}}
		m.Other, want = other, append(want, text)
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, []platform.Measurement{m}))
		must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: source, Type: "t", Text: "x", Time: at, Other: other}))
		must[platform.Alarm](t)(n.CreateAlarm(ctx, platform.Alarm{Source: source, Type: fmt.Sprint(i), Text: "x", Time: at, Other: other, Severity: series.Major, Status: series.Status(1 + i/2%3)}))
	}
	oldestFirst := api.ReportFilter{Revert: true}
	checkPages(t, want, func(p api.Page) (api.List[platform.Measurement], error) {
		return n.Measurements(ctx, api.MeasurementFilter{}, p)
	}, func(m platform.Measurement) string { return string(m.Other.Get("note")) })
	checkPages(t, want, func(p api.Page) (api.List[platform.Event], error) {
		return n.Reported(ctx, oldestFirst, p)
	}, func(e platform.Event) string { return string(e.Other.Get("note")) })
	checkPages(t, want, func(p api.Page) (api.List[platform.Alarm], error) {
		return n.Alarms(ctx, api.AlarmFilter{ReportFilter: oldestFirst}, p)
	}, func(a platform.Alarm) string { return string(a.Other.Get("note")) })
}

func TestFarPageOfOneSource(t *testing.T) {
	suite.Integration(t)
	n, ctx := newNode(), context.Background()
	all := make([]platform.Measurement, 10_010)
	for i := range all {
		all[i] = temperature(1, now.Add(time.Duration(i/3)*time.Millisecond), int64(i))
	}
	must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, all))
	for skip, want := range map[int64]int{10_000: 5, 10_007: 3, 20_003: 0, 1 << 40: 0} {
		list := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, api.MeasurementFilter{Source: 1, HasSource: true}, api.Page{Size: 5, Skip: skip, Total: true}))
		if len(list.Items) != want || list.Total != 10_010 || want > 0 && list.Items[0].Values[0] != series.Int(skip) {
			t.Errorf("behind %d: %+v", skip, list)
		}
	}
}
