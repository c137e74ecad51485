package parallel

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
)

func TestMapRunsAllCallsAtOnceAndKeepsTheOrder(t *testing.T) {
	var started sync.WaitGroup
	started.Add(3)
	got := Map([]int{1, 2, 3}, func(n int) int {
		started.Done()
		started.Wait()
		return n * n
	})
	if !slices.Equal(got, []int{1, 4, 9}) {
		t.Errorf("the results are %v", got)
	}
}

func TestUntilErrorStartsNothingAfterAFailure(t *testing.T) {
	failure := errors.New("failure")
	var called []int
	fail := func(_ context.Context, n int) error {
		called = append(called, n)
		if n == 2 {
			return failure
		}
		return nil
	}
	err := UntilError(t.Context(), 1, []int{1, 2, 3, 4}, fail)
	if !errors.Is(err, failure) || !slices.Equal(called, []int{1, 2}) {
		t.Errorf("the calls were %v, and the error is %v", called, err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err = UntilError(ctx, 1, []int{5}, fail)
	if !errors.Is(err, context.Canceled) || len(called) != 2 {
		t.Errorf("after a cancellation, the calls were %v, and the error is %v", called, err)
	}
}
