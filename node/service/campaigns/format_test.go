package campaigns

import (
	"reflect"
	"testing"
	"time"

	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/core/owner"
)

// The bytes are those of docs/formats/bulk-operations.md.
func TestRecordsAreGolden(t *testing.T) {
	at := time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	j := &Job{
		ID: 7, Created: at, Creator: "t/u", Selection: platform.BulkSelection{Filter: "fw:<2"}, Start: at, Ramp: 0.5, Prototype: []byte(`{"c8y_Restart":{}}`),
		Selected: true, Shards: []ids.Shard{3}, Due: at, Counts: Counts{Of: [...]int64{Failed: 2, Removed: 0}, Reasons: map[string]int64{"no": 2}}, Stop: Cancelled, Stopped: true, Deleted: true,
	}
	const jobRecord = "\x01\x01" + `{"id":7,"created":"2026-11-01T12:00:00Z","creator":"t/u","selection":{"filter":"fw:<2"},"start":"2026-11-01T12:00:00Z","ramp":0.5,` +
		`"prototype":{"c8y_Restart":{}},"selected":true,"shards":[3],"due":"2026-11-01T12:00:00Z","counts":{"of":[0,0,0,0,2,0,0],"reasons":{"no":2}},"stop":"cancelled","stopped":true,"deleted":true}` + "\n"
	if got, err := j.Record(); err != nil || string(got) != jobRecord {
		t.Errorf("job: %q, %v", got, err)
	}
	if got, err := ParseJob([]byte(jobRecord)); err != nil || !reflect.DeepEqual(got, j) {
		t.Errorf("job: %+v, %v", got, err)
	}
	key := wire.BulkKey(wire.BulkJob, "t", 7)
	if tenant, id, _ := ParseKey(key); string(key) != "jt\x00\x00\x00\x00\x00\x00\x00\x00\x07" || tenant != "t" || id != 7 {
		t.Errorf("key: %q, %q, %d", key, tenant, id)
	}
	const targetRecord = "\x01\x04\x00\x00\x00\x00\x00\x00\x00\x09no"
	want := target{5, Failed, 9, "no", 0}
	if got, err := parseTarget(5, []byte(targetRecord)); err != nil || got != want || string(want.record()) != targetRecord {
		t.Errorf("target: %+v, %v, %q", got, err, want.record())
	}
	for cut := range 10 {
		_, badJob := ParseJob([]byte(jobRecord[:cut]))
		if _, badTarget := parseTarget(5, []byte(targetRecord[:cut])); badJob == nil || badTarget == nil {
			t.Errorf("%d bytes are read as a record", cut)
		}
	}
	for s := operations.Pending; s <= operations.Failed; s++ {
		if StateNames[s] != s.String() {
			t.Errorf("state %d is %s, the status is %s", s, StateNames[s], s)
		}
	}
}

// The JSON is that of docs/formats/calls.md.
func TestArgumentsAreGolden(t *testing.T) {
	to := AddressTo(3, 7)
	for want, args := range map[string]any{
		`{"shard":3,"job":7,"devices":[5]}`:                                       DeviceArgs{Address: to, Devices: []ids.Object{5}},
		`{"shard":3,"job":7,"after":5,"limit":9,"states":[4],"stored":true}`:      listArgs{to, 5, 9, []State{Failed}, true, false},
		`{"shard":3,"job":7,"limit":9,"operation":{"device":0,"text":"read /3"}}`: startArgs{to, 0, 9, platform.NewOperation{Text: "read /3"}, nil, false},
		`{"shard":3,"job":7,"cancel":true}`:                                       stopArgs{to, true, false},
		`{"shard":3,"job":7,"request":{"ramp":2},"by":"t/u"}`:                     RequestArgs{Address: to, Request: platform.BulkRequest{Ramp: new(2.0)}, By: "t/u"},
	} {
		if got, err := owner.Encode(nil, args); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}

func TestTargetKeepsTheCodesOfItsFailure(t *testing.T) {
	var want target
	want.setFailure(&operations.Operation{
		Text: "read /3\nread /4", Results: `[{},{"error":"any wording"}]`, Failure: "any wording", FailureCode: msgcode.DeviceSilent,
	})
	record := want.record()
	if got, err := parseTarget(0, record); err != nil || got != want || !got.overdue() || record[1] != 0xc4 {
		t.Errorf("%q is read as %+v, %v", record, got, err)
	}
}
