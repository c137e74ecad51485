package login

import (
	"context"
	"testing"

	"dormouse/node/api/access"
)

// countEntries returns the number of the management tenant's audit entries with an activity.
func (w *world) countEntries(activity string) (n int) {
	w.Helper()
	entries, err := w.Audit(&w.admin, 0, 1000)
	if err != nil {
		w.Fatal(err)
	}
	for _, e := range entries {
		if e.Activity == activity && e.Actor == "management/admin" && string(e.After) == `{"n":1}` {
			n++
		}
	}
	return n
}

var sampleRecord = access.Record{Activity: "device.changed", What: "device/meter", After: map[string]int{"n": 1}}

func TestACancelledRequestKeepsItsAuditEntry(t *testing.T) {
	w := newWorld(t, 1, nil)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	const changes = 64
	for range changes {
		err := w.Record(cancelled, &w.admin, sampleRecord)
		if err != nil {
			t.Fatal(err)
		}
	}
	w.Keep(cancelled) // writes what is waiting, and returns
	if got := w.countEntries(sampleRecord.Activity); got != changes {
		t.Errorf("the log has %d entries, want %d", got, changes)
	}
}

func TestARequestThatEndsDuringAStopKeepsItsAuditEntry(t *testing.T) {
	w := newWorld(t, 1, nil)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	w.Keep(cancelled)
	err := w.Record(cancelled, &w.admin, sampleRecord)
	if got := w.countEntries(sampleRecord.Activity); err != nil || got != 1 {
		t.Errorf("the log has %d entries, want 1: %v", got, err)
	}
}

func TestRecordFirstCommitsOrFails(t *testing.T) {
	w := newWorld(t, 2, nil)
	var records []access.Record
	for range together + 1 {
		records = append(records, sampleRecord)
	}
	err := w.nodes[1].RecordFirst(t.Context(), &w.admin, records)
	if got := w.countEntries(sampleRecord.Activity); err != nil || got != len(records) {
		t.Errorf("the log has %d entries, want %d: %v", got, len(records), err)
	}

	w.sys.lead(nil)
	cancelled, cancel := context.WithCancel(t.Context())
	cancel()
	if w.RecordFirst(cancelled, &w.admin, records) == nil {
		t.Error("the entries count as committed without a leader")
	}
}
