package telemetry_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/seedtest"
	"dormouse/node/api"
	"dormouse/node/service/telemetry/telemetrytest"
)

// digits returns one measurement for each digit, all with the same source, type and time.
func digits(source ids.Object, at time.Time, values string) (all []platform.Measurement) {
	for _, digit := range values {
		all = append(all, temperature(source, at, int64(digit-'0')))
	}
	return all
}

// storedDigits returns the values of a source's measurements with a type and a time, and their IDs.
func storedDigits(t *testing.T, n *telemetrytest.Node, source ids.Object, kind string, at time.Time) (values string, storedIDs []string) {
	t.Helper()
	f := api.MeasurementFilter{Source: source, HasSource: true, Type: kind, From: at, To: at.Add(time.Millisecond)}
	for _, m := range must[api.List[platform.Measurement]](t)(n.Measurements(t.Context(), f, api.Page{Size: platform.MaxPageSize})).Items {
		values += string(rune('0' + int(m.Values[0].Float64())))
		storedIDs = append(storedIDs, m.ID)
	}
	return values, storedIDs
}

func idsOf(all []platform.Measurement) (list []string) {
	for _, m := range all {
		list = append(list, m.ID)
	}
	return list
}

func TestACollectionSkipsWhatTheStoredSequenceEndsWith(t *testing.T) {
	for name, c := range map[string]struct{ stored, sent, want string }{
		"nothing is stored":                  {"", "12", "12"},
		"a repetition":                       {"12", "12", "12"},
		"an interrupted request":             {"1", "123", "123"},
		"a repetition after other values":    {"912", "12", "912"},
		"a correction":                       {"1", "2", "12"},
		"a correction back to an old value":  {"12", "1", "121"},
		"equal measurements":                 {"", "11", "11"},
		"more equal measurements":            {"11", "111", "111"},
		"fewer equal measurements":           {"111", "11", "111"},
		"the longest leading part is chosen": {"1121", "1213", "11213"},
		"only a later part matches":          {"2", "12", "212"},
	} {
		for _, at := range []time.Time{now, now.AddDate(0, -2, 0)} { // old measurements are stored in chunks
			n := newNode()
			must[[]platform.Measurement](t)(n.CreateMeasurements(t.Context(), append(digits(1, at, c.stored), temperature(1, now.Add(time.Second), 0))))
			made := must[[]platform.Measurement](t)(n.CreateMeasurementsOnce(t.Context(), digits(1, at, c.sent), api.IdempotencyKey{}))
			got, storedIDs := storedDigits(t, n, 1, "c8y_Temp", at)
			if got != c.want || !slices.Equal(idsOf(made), storedIDs[len(storedIDs)-len(made):]) {
				t.Errorf("%s: %s is stored as %v, want %s; the response has %v", name, got, storedIDs, c.want, idsOf(made))
			}
		}
	}
}

func TestRandomCollectionsFollowTheRuleForSequences(t *testing.T) {
	type sequence struct {
		source ids.Object
		kind   string
		at     time.Time
	}
	random, n := seedtest.Rand(t), newNode()
	times := []time.Time{now, now.Add(-time.Millisecond), now.AddDate(0, -2, 0)}
	want := map[sequence]string{}
	for range 60 {
		var collection []platform.Measurement
		sent := map[sequence]string{}
		for range 1 + random.IntN(40) {
			s := sequence{spread(1 + random.IntN(3)), []string{"a", "b"}[random.IntN(2)], times[random.IntN(len(times))]}
			value := random.IntN(2)
			m := temperature(s.source, s.at, int64(value))
			m.Type = s.kind
			collection = append(collection, m)
			sent[s] += string(rune('0' + value))
		}
		for s, values := range sent {
			skipped := len(values)
			for !strings.HasSuffix(want[s], values[:skipped]) {
				skipped--
			}
			want[s] += values[skipped:]
		}
		first := idsOf(must[[]platform.Measurement](t)(n.CreateMeasurementsOnce(t.Context(), collection, api.IdempotencyKey{})))
		again := idsOf(must[[]platform.Measurement](t)(n.CreateMeasurementsOnce(t.Context(), collection, api.IdempotencyKey{})))
		if !slices.Equal(first, again) {
			t.Fatalf("the repetition has the IDs %v, want %v", again, first)
		}
	}
	for s, values := range want {
		if got, _ := storedDigits(t, n, s.source, s.kind, s.at); got != values {
			t.Errorf("%v has %s, want %s", s, got, values)
		}
	}
}

func TestAKeyContinuesAnInterruptedCollection(t *testing.T) {
	n, ctx, create := newNode(), t.Context(), must[[]platform.Measurement](t)
	key := api.NewIdempotencyKey("measurements", "first", nil)
	begun := idsOf(create(n.CreateMeasurementsOnce(ctx, digits(spread(1), now, "11"), key))) // only one source was reached
	create(n.CreateMeasurements(ctx, digits(spread(1), now, "2")))

	repeated := create(n.CreateMeasurementsOnce(ctx, append(digits(spread(1), now, "11"), digits(spread(2), now, "3")...), key))
	if !slices.Equal(idsOf(repeated[:2]), begun) {
		t.Errorf("the repetition has the IDs %v, want %v", idsOf(repeated[:2]), begun)
	}
	create(n.CreateMeasurementsOnce(ctx, digits(spread(2), now, "3"), api.NewIdempotencyKey("measurements", "second", nil)))
	for source, want := range map[ids.Object]string{spread(1): "112", spread(2): "33"} {
		if got, _ := storedDigits(t, n, source, "", now); got != want {
			t.Errorf("source %s has %s, want %s", source, got, want)
		}
	}
}

func TestACollectionWithAnUnknownSourceStoresNothing(t *testing.T) {
	n := newNode()
	_, err := n.CreateMeasurements(t.Context(), append(digits(1, now, "1"), digits(99, now, "2")...))
	if got, _ := storedDigits(t, n, 1, "", now); !errors.Is(err, api.ErrUnprocessable) || got != "" {
		t.Errorf("got %v, and %q is stored", err, got)
	}
}

func TestDeletingByTimeWithoutASourceKeepsOtherTimes(t *testing.T) {
	n, ctx := newNode(), t.Context()
	old := now.AddDate(0, -2, 0)
	many := strings.Repeat("1", 40)
	sources := []ids.Object{1, 2, spread(3)}
	for _, source := range sources {
		for i := range many { // separate records, so that the search for devices skips some
			must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, digits(source, now.Add(time.Duration(i)*time.Millisecond), "1")))
		}
		must[[]platform.Measurement](t)(n.CreateMeasurements(ctx, slices.Concat(digits(source, old, many), digits(source, now.Add(time.Second), "2"))))
	}
	if err := n.DeleteMeasurements(ctx, api.MeasurementFilter{To: now.Add(time.Second)}); err != nil {
		t.Fatal(err)
	}
	for _, source := range sources {
		f := api.MeasurementFilter{Source: source, HasSource: true}
		left := must[api.List[platform.Measurement]](t)(n.Measurements(ctx, f, api.Page{Size: platform.MaxPageSize})).Items
		if len(left) != 1 || !left[0].Time.Equal(now.Add(time.Second)) {
			t.Errorf("source %s has %d measurements left", source, len(left))
		}
	}
}

func TestConcurrentChangesOfEventsAreAllKept(t *testing.T) {
	const changes = 20
	n, ctx := newNode(), t.Context()
	var events []platform.Event
	for range 3 {
		events = append(events, must[platform.Event](t)(n.CreateEvent(ctx, platform.Event{Source: 1, Time: now, Type: "door", Text: "opened"})))
	}
	var updates errgroup.Group
	for i := range changes * len(events) {
		updates.Go(func() error {
			change := platform.EventChange{Other: platform.Fragments{{Name: "field" + strconv.Itoa(i), Raw: []byte("1")}}}
			_, err := n.UpdateEvent(ctx, events[i%len(events)].ID, change)
			return err
		})
	}
	if err := updates.Wait(); err != nil {
		t.Fatal(err)
	}
	for _, e := range events {
		if got := must[platform.Event](t)(n.ReportedEvent(ctx, e.ID)).Other; len(got) != changes {
			t.Errorf("event %s has %d of %d fields", e.ID, len(got), changes)
		}
	}
}
