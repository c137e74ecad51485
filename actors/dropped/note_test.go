package dropped

import (
	"testing"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

func TestGoldenRecord(t *testing.T) {
	const want = "\x01" + `{"tenant":"acme","time":"2026-01-02T03:04:05Z","cause":"moved","deviceId":"7","deviceName":"meter","decoder":"tank",` +
		`"operations":1,"payloads":2,"deadLetters":3,"gatewayMessages":4,"values":5}`
	note := Note{"acme", time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), Moved, "7", "meter", "tank", Work{1, 2, 3, 4, 5, 0}}
	var b wire.Batch
	note.Put(&b, 9)
	store := new(storetest.Store)
	store.Apply(0, &b)
	record, _, _ := store.Get(0, wire.ClassMeta, []byte("dropped \x00\x00\x00\x00\x00\x00\x00\x09"), nil)
	if got, err := Parse(record); string(record) != want || got != note {
		t.Errorf("the record %q is read as %+v, %v", record, got, err)
	}
	for n := range len(want) {
		if _, err := Parse([]byte(want[:n])); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
}

func TestWhatTheTenantIsTold(t *testing.T) {
	for _, c := range []struct {
		note  Note
		text  string
		alarm bool
	}{
		{Note{Cause: Moved, Device: "7", Name: "meter", Work: Work{Operations: 1, Payloads: 2}},
			"Queued work of the device meter was dropped, because the device was moved to another tenant: 1 unfinished operation, 2 undecoded payloads.", true},
		{Note{Cause: Moved, Device: "7", Name: "meter", Work: Work{Operations: 2}},
			"Queued work of the device meter was dropped, because the device was moved to another tenant: 2 unfinished operations.", false},
		{Note{Cause: Deleted, Device: "7", Name: "hall", Work: Work{GatewayMessages: 1}},
			"Queued work of the device hall was dropped, because the device was deleted: 1 message with values of end devices.", false},
		{Note{Cause: DecoderRemoved, Decoder: "tank", Work: Work{DeadLetters: 3}},
			"Queued work of the decoder tank was dropped, because the decoder was removed: 3 dead letters.", true},
	} {
		if got := c.note.Text(); got != c.text || c.note.NeedsAlarm() != c.alarm {
			t.Errorf("%+v: alarm %t, %s", c.note, c.note.NeedsAlarm(), got)
		}
	}
}
