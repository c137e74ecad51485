package claims

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/node/core/owner"
)

func TestNobodyPushesOutTheItemsOfAQuietUser(t *testing.T) {
	s := newFairStore[int](10, 3)
	s.put("ann", "ann's", 1, 1)
	for i := range 100 {
		s.put(visitors, fmt.Sprint("visitor's ", i), i, 1)
		s.put("bob", fmt.Sprint("bob's ", i), i, 1)
	}
	for _, key := range []string{"ann's", "bob's 99", "visitor's 99"} {
		if _, found := s.get(key); !found {
			t.Errorf("%s item is gone", key)
		}
	}
	if len(s.items) != 13 || s.used != 13 {
		t.Errorf("the store has %d items that cost %d, want 13", len(s.items), s.used)
	}
}

func TestWhatARepetitionFinds(t *testing.T) {
	for effect, want := range map[Effect]struct{ atOnce, later bool }{
		Done: {true, true}, Rejected: {true, false}, Interrupted: {false, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := New(nil)
			submission := Submission{Key: "form", Browser: "own", Limit: time.Second}
			claim, _ := s.Begin(t.Context(), submission)
			claim.Finish(t.Context(), Outcome{effect, []byte("secret")})
			if got := s.Find(t.Context(), submission); got.Found != want.atOnce || (got.Response != nil) != want.atOnce {
				t.Errorf("%s: a repetition finds %+v", effect, got)
			}
			<-time.After(ResponseLife + time.Second)
			if got := s.Find(t.Context(), submission); got.Found != want.later || s.own.responses.used != 0 {
				t.Errorf("%s: a late repetition finds %+v, and %d bytes are kept", effect, got, s.own.responses.used)
			}
		})
	}
}

func TestASubmissionWhoseNodeHasFailedIsNotRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(nil)
		submission := Submission{Key: "form", Limit: time.Second}
		s.Begin(t.Context(), submission)
		claim, earlier := s.Begin(t.Context(), submission)
		if claim != nil || !earlier.Found || earlier.Running {
			t.Errorf("the repetition gets the claim %v and %+v", claim, earlier)
		}
	})
}

func TestALeaseEndsWithItsHolderOrItsTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var table leaseTable
		first, second := &Lock{Key: "k", Holder: "1"}, &Lock{Key: "k", Holder: "2"}
		table.take(first)
		table.release(second)
		if table.take(second) || !table.take(first) {
			t.Error("the lease does not belong to its first holder")
		}
		<-time.After(maxLockTime)
		if !table.take(second) {
			t.Error("the lease has outlasted its time")
		}
	})
}

func TestSharedLeasesExcludeOnlyAnExclusiveOne(t *testing.T) {
	var table leaseTable
	first, second := &Lock{Key: "k", Holder: "1", Shared: true}, &Lock{Key: "k", Holder: "2", Shared: true}
	exclusive := &Lock{Key: "k", Holder: "3"}
	if !table.take(first) || !table.take(second) {
		t.Fatal("shared leases exclude each other")
	}
	table.release(second)
	if table.take(exclusive) || table.take(second) {
		t.Error("the exclusive lease must wait for the first shared one, and a later shared one must wait for it")
	}
	table.release(first)
	if !table.take(exclusive) {
		t.Error("the exclusive lease is not granted after the shared ones have ended")
	}
}

func TestChangesWithoutAConditionDoNotWaitForEachOther(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := New(nil)
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		for range 2 {
			unlock, err := s.Lock(ctx, Lock{Key: "k"}, false)
			if err != nil {
				t.Fatal(err)
			}
			defer unlock()
		}
		_, err := s.Lock(ctx, Lock{Key: "k"}, true)
		if err == nil {
			t.Error("a required lock was granted while other changes were running")
		}
	})
}

func TestArgumentsOfCalls(t *testing.T) {
	for want, arguments := range map[string]any{
		`{"key":"k","browser":"b","account":"acme/ann","limit":5,"attempt":"a","effect":"done","response":"AQ=="}`: finishArgs{
			Submission{"k", "b", "acme/ann", 5, "a"}, Outcome{Done, []byte{1}},
		},
		`{"key":"k","tenant":"acme","holder":"h","shared":true}`: Lock{"k", "acme", "h", true},
	} {
		got, err := owner.Encode(nil, arguments)
		if err != nil || string(got) != want+"\n" {
			t.Errorf("the arguments are %s, want %s: %v", got, want, err)
		}
	}
}

func TestStoredTraces(t *testing.T) {
	first := (&Submission{Key: "a", Attempt: "b"}).trace()
	repetition := (&Submission{Key: "a", Attempt: "c"}).trace()
	record := withTrace(nil, first, true)
	if got := fmt.Sprintf("%x %x", tracesKey("a"), record); got != "666f726d7320ca 01ca978112ca1bbdcafac231b33e23e816" {
		t.Errorf("the key and the record are %s", got)
	}
	if !hasOtherAttempt(record, repetition) || hasOtherAttempt(record, first) {
		t.Error("the trace must stop the repetition, and not the attempt that has left it")
	}
	if hasOtherAttempt(withTrace(record, first, false), repetition) {
		t.Error("a removed trace stops the repetition")
	}
	for i := range maxTraces {
		record = withTrace(record, (&Submission{Key: fmt.Sprint(i)}).trace(), true)
	}
	if len(parseTraces(record)) != maxTraces || hasOtherAttempt(record, repetition) {
		t.Errorf("a full record has %d traces, and must have lost the oldest", len(parseTraces(record)))
	}
}
