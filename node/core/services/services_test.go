package services

import (
	"context"
	"slices"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

func TestCheckFindsWhatIsUnstated(t *testing.T) {
	whole, half := Fates{Follows, Deleted, Stays, Unrelated}, Fates{Moved: Follows, Removed: Deleted}
	one := Service[any]{Name: "one", Records: map[wire.Class]Fates{'a': whole}}
	for want, l := range map[string]List[any]{
		"": {one},
		"the record class a belongs to 0 services, but must belong to exactly one":                                                                    {},
		"the record class a belongs to 2 services, but must belong to exactly one":                                                                    {one, one},
		"the service two must declare what happens to records of class a when a device is moved, removed or cleaned up, and when a tenant is removed": {{Name: "two", Records: map[wire.Class]Fates{'a': half}}},
		`the service two must declare what happens to the cache "counts" when a device is moved, removed or cleaned up, and when a tenant is removed`: {one, {Name: "two", Caches: map[string]Fates{"counts": half}}},
	} {
		got := ""
		if err := l.Check([]wire.Class{'a'}); err != nil {
			got = err.Error()
		}
		if got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

// All hooks prepare, one commit has the writes of all, and then all finish.
func TestHooksShareOneCommit(t *testing.T) {
	var steps []string
	hook := func(name string) Hook {
		return func(_ context.Context, _ owner.Here, _ Change, commit func(Write) error) error {
			steps = append(steps, name+" prepares")
			defer func() { steps = append(steps, name+" finishes") }()
			return commit(func(time.Time, *history.Recorder, *wire.Batch) error {
				steps = append(steps, name+" writes")
				return nil
			})
		}
	}
	err := List[any]{{ChangeOwner: hook("a")}, {}, {ChangeOwner: hook("b")}}.ChangeOwner(t.Context(), owner.Here{}, Change{}, func(w Write) error {
		steps = append(steps, "commit")
		return w(time.Time{}, nil, nil)
	})
	if want := []string{"a prepares", "b prepares", "commit", "a writes", "b writes", "b finishes", "a finishes"}; err != nil || !slices.Equal(steps, want) {
		t.Errorf("%q, %v", steps, err)
	}
}
