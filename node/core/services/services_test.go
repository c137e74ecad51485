package services

import (
	"context"
	"slices"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
	"dormouse/node/core/owner"
)

func TestOnlyDeclaredHooksRun(t *testing.T) {
	var ran []string
	service := func(name string) Service[any] {
		return Service[any]{
			Name: name,
			ChangeOwner: func(_ context.Context, _ owner.Here, _ Change, commit func(Write) error) error {
				ran = append(ran, name)
				return commit(nil)
			},
			RemoveTenant: func(context.Context, string) error {
				ran = append(ran, name+" for the tenant")
				return nil
			},
		}
	}
	table := records.NewTable([]records.Row{{On: records.On{records.Move: {Hook: "a"}, records.Delete: {Hook: "b"}, records.RemoveTenant: {Hook: "a"}}}})
	l := List[any]{service("a"), service("b")}.DrivenBy(table)
	commits := 0
	for _, kind := range []ChangeKind{Remove, CleanUp, Move} {
		err := l.ChangeOwner(t.Context(), owner.Here{}, Change{Kind: kind}, func(Write) error {
			commits++
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
	}
	err := l.RemoveTenant(t.Context(), "acme")
	if want := []string{"b", "a", "a for the tenant"}; err != nil || commits != 3 || !slices.Equal(ran, want) {
		t.Errorf("%q with %d commits, %v", ran, commits, err)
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
