package bulkops

import (
	"reflect"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/owner"
)

// The bytes are those of docs/formats/bulk-operations.md.
func TestRecordsAreGolden(t *testing.T) {
	at := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	j := &job{
		ID: 7, Created: at, Creator: "t/u", Selection: platform.BulkSelection{Filter: "fw:<2"}, Start: at, Ramp: 0.5, Prototype: []byte(`{"c8y_Restart":{}}`),
		Selected: true, Shards: []ids.Shard{3}, Due: at, Counts: counts{[states]int64{failed: 2}, map[string]int64{"no": 2}}, Stop: cancelled, Stopped: true, Deleted: true,
	}
	const jobRecord = "\x01\x01" + `{"id":7,"created":"2026-11-01T12:00:00Z","creator":"t/u","selection":{"filter":"fw:<2"},"start":"2026-11-01T12:00:00Z","ramp":0.5,` +
		`"prototype":{"c8y_Restart":{}},"selected":true,"shards":[3],"due":"2026-11-01T12:00:00Z","counts":{"of":[0,0,0,0,2,0,0],"reasons":{"no":2}},"stop":"cancelled","stopped":true,"deleted":true}` + "\n"
	if got, err := j.record(); err != nil || string(got) != jobRecord {
		t.Errorf("job: %q, %v", got, err)
	}
	if got, err := parseJob([]byte(jobRecord)); err != nil || !reflect.DeepEqual(got, j) {
		t.Errorf("job: %+v, %v", got, err)
	}
	key := wire.BulkKey(wire.BulkJob, "t", 7)
	if name, _ := parseJobKey(key); string(key) != "jt\x00\x00\x00\x00\x00\x00\x00\x00\x07" || name != (jobName{"t", 7}) {
		t.Errorf("key: %q, %v", key, name)
	}
	const targetRecord = "\x01\x04\x00\x00\x00\x00\x00\x00\x00\x09no"
	want := target{5, failed, 9, "no"}
	if got, err := parseTarget(5, []byte(targetRecord)); err != nil || got != want || string(want.record()) != targetRecord {
		t.Errorf("target: %+v, %v, %q", got, err, want.record())
	}
	for cut := range 10 {
		_, badJob := parseJob([]byte(jobRecord[:cut]))
		if _, badTarget := parseTarget(5, []byte(targetRecord[:cut])); badJob == nil || badTarget == nil {
			t.Errorf("%d bytes are read as a record", cut)
		}
	}
	for s := operations.Pending; s <= operations.Failed; s++ {
		if stateNames[s] != s.String() {
			t.Errorf("state %d is %s, the status is %s", s, stateNames[s], s)
		}
	}
}

// The JSON is that of docs/formats/calls.md.
func TestArgumentsAreGolden(t *testing.T) {
	to := address{3, 7}
	for want, args := range map[string]any{
		`{"shard":3,"job":7,"devices":[5]}`:                                       addArgs{to, []ids.Object{5}},
		`{"shard":3,"job":7,"after":5,"limit":9,"states":[4],"stored":true}`:      listArgs{to, 5, 9, []state{failed}, true, false},
		`{"shard":3,"job":7,"limit":9,"operation":{"device":0,"text":"read /3"}}`: startArgs{to, 0, 9, platform.NewOperation{Text: "read /3"}},
		`{"shard":3,"job":7,"cancel":true}`:                                       stopArgs{to, true},
		`{"shard":3,"job":7,"request":{"ramp":2},"by":"t/u"}`:                     requestArgs{address: to, Request: platform.BulkRequest{Ramp: new(2.0)}, By: "t/u"},
	} {
		if got, err := owner.Encode(nil, args); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
