package fleet

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/groups"
)

// full has a value in every field; a field that is new is set here too.
var full = []any{
	platform.Operation{ID: 1<<63 - 1, Device: 1<<64 - 1, DeviceName: "name", Status: platform.Failed, Created: timeAt(1), Updated: timeAt(2), Creator: "t/u", Text: "read <&> \u2028", Result: "result \x00", Results: json.RawMessage(`[{"a":1.50e400}]`),
		Failure: "failure", FailureCode: "code", Hidden: true, Retry: true, Fragments: mustParseFragments(`{"c8y_X":{"<&>":18446744073709551615},"b":[null,1.0]}`), Waiting: &platform.Waiting{Reason: platform.WaitsForDevice, Text: "It sleeps.", Until: timeAt(3)}},
	platform.ManagedObject{ID: 1<<64 - 1, Type: "type", Name: "name", Owner: "owner", Created: timeAt(1), Updated: timeAt(2), References: platform.References{platform.ChildAssets: {{ID: 1<<64 - 1, Name: "<child>"}}}, Fragments: mustParseFragments(`{"a":"<>"}`)},
	platform.ObjectChange{Type: pointerTo("type"), Name: pointerTo(""), Owner: pointerTo("owner"), Fragments: mustParseFragments(`{"a":null}`)},
	platform.NewOperation{Device: 1<<64 - 1, Text: "text", Retry: true, Fragments: mustParseFragments(`{"a":null}`), Creator: "t/u"},
	platform.OperationChange{Status: platform.Failed, Reason: "reason", Fragments: mustParseFragments(`{"a":null}`)},
	api.OperationFilter{Device: 1<<64 - 1, HasDevice: true, Status: platform.Failed, FragmentType: "fragment", From: timeAt(1), To: timeAt(2), Revert: true, Also: [3]platform.Status{platform.Pending}, ForLimitedUser: true, Devices: api.NewDeviceSet([]ids.Object{1<<64 - 1})},
	Name{Tenant: "tenant", ExternalID: platform.ExternalID{Type: "type", ID: "id", Object: 1<<64 - 1}, Stamp: 1<<64 - 1},
	linkArgs{groups.Link{Object: 1<<64 - 1, Relation: platform.AdditionParents, Other: 1<<64 - 1}, 1<<64 - 1},
	platform.NewCredentials{Endpoint: "endpoint", Identity: "identity", Key: []byte{0, 255}},
	platform.Credentials{Endpoint: "endpoint", Identity: "identity", Updated: timeAt(1)},
	partArgs{1<<64 - 1, 1<<64 - 1, 1<<32 - 1, []byte{0, 255}},
	uploadArgs{1<<64 - 1, true, binaries.Head{Upload: 1<<64 - 1, Part: 1, Length: 1<<63 - 1, Tenant: "tenant"}, platform.ObjectChange{Name: pointerTo("name")}, []byte{1}},
	createObjectArgs{3, platform.ObjectChange{Name: pointerTo("name")}, key("name", "body")},
	createOperationArgs{platform.NewOperation{Device: 1}, key("name", "body"), true},
}

func timeAt(ms int64) time.Time { return time.UnixMilli(1_800_000_000_000 + ms).UTC() }

func pointerTo(s string) *string { return &s }

func mustParseFragments(body string) platform.Fragments {
	f, err := platform.ParseFragments([]byte(body))
	if err != nil {
		panic(err)
	}
	return f
}

// Arguments survive encoding and decoding, both filled and empty.
func TestArgumentsBothWays(t *testing.T) {
	for _, v := range full {
		fields := reflect.ValueOf(v)
		for i := range fields.NumField() {
			if fields.Field(i).IsZero() && fields.Type().Field(i).Tag.Get("json") != "-" { // "-" stays in the node
				t.Errorf("%T: %s is not set", v, fields.Type().Field(i).Name)
			}
		}
		for _, v := range []any{v, reflect.Zero(reflect.TypeOf(v)).Interface()} {
			raw, err := owner.Encode(nil, v)
			if err != nil {
				t.Fatal(err)
			}
			again := reflect.New(reflect.TypeOf(v))
			if err := json.Unmarshal(raw, again.Interface()); err != nil || !reflect.DeepEqual(again.Elem().Interface(), v) {
				t.Errorf("%s\nbecame %+v, want %+v, %v", raw, again.Elem(), v, err)
			}
		}
	}
}

// The JSON of the arguments is a released format (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	for want, args := range map[string]any{
		`{"id":18446744073709551615,"change":{"name":"","fragments":[{"Name":"a","Raw":null}]}}`: objectArgs{
			ID: 1<<64 - 1, Change: platform.ObjectChange{Name: pointerTo(""), Fragments: mustParseFragments(`{"a":null}`)}},
		`{"id":5}`:            objectArgs{ID: 5},
		`{"id":5,"by":"t/u"}`: objectArgs{ID: 5, By: "t/u"},
		`{"operation":{"device":7,"text":"read /3","creator":"t/u"}}`: createOperationArgs{Operation: platform.NewOperation{Device: 7, Text: "read /3", Creator: "t/u"}},
		`{"tenant":"t","type":"k","id":"x","object":5,"stamp":6}`:     nameArgs{Name{Tenant: "t", ExternalID: platform.ExternalID{Type: "k", ID: "x", Object: 5}, Stamp: 6}},
		`{"type":"k","id":"x","object":5,"stamp":0}`:                  namedArgs{Name{Tenant: "", ExternalID: platform.ExternalID{Type: "k", ID: "x", Object: 5}, Stamp: 0}},
		`{"link":{"object":5,"relation":4,"other":6},"stamp":7}`:      linkArgs{groups.Link{Object: 5, Relation: platform.AssetParents, Other: 6}, 7},
		`{"shard":3,"change":{"type":"t"},"key":{"name":"AQAAAAAAAAAAAAAAAAAAAA==","body":"AgAAAAAAAAAAAAAAAAAAAA=="}}`: createObjectArgs{
			3, platform.ObjectChange{Type: pointerTo("t")}, api.IdempotencyKey{Name: [16]byte{1}, Body: [16]byte{2}}},
		`{"operation":{"device":7,"text":"read /3","retry":true}}`: createOperationArgs{Operation: platform.NewOperation{Device: 7, Text: "read /3", Retry: true}},
		`{"id":7,"change":{"status":"FAILED","reason":"no"}}`:      operationArgs{7, platform.OperationChange{Status: platform.Failed, Reason: "no", Fragments: nil}},
		`{"id":7}`: operationArgs{ID: 7},
		`{"shard":3,"filter":{"device":0,"status":"PENDING","from":"2027-01-15T08:00:00.001Z"}}`: deleteOperationsArgs{
			In: 3, Filter: api.OperationFilter{Status: platform.Pending, From: timeAt(1)}},
		`{"shard":3,"filter":{"device":0},"stepwise":true,"behind":7}`: deleteOperationsArgs{In: 3, Stepwise: true, Behind: 7},
		`{"behind":7}`: deletedChunk{7},
		`{"key":{"name":"AAAAAAAAAAAAAAAAAAAAAA==","body":"AAAAAAAAAAAAAAAAAAAAAA=="},"completed":true}`: requestArgs{Completed: true},
		`{"endpoint":"e"}`: releaseArgs{"e"},
		`{"object":7,"upload":8,"number":1,"bytes":"AP8="}`: partArgs{7, 8, 1, []byte{0, 255}},
		`{"object":7,"fresh":true,"head":{"upload":8,"part":131072,"length":5,"tenant":"t"},"change":{"name":"n"}}`: uploadArgs{
			7, true, binaries.Head{Upload: 8, Part: 131072, Length: 5, Tenant: "t"}, platform.ObjectChange{Name: pointerTo("n")}, nil},
		`{"endpoint":"e","record":"AQ==","keys":"Ag==","call":18446744073709551615}`: registerArgs{"e", []byte{1}, []byte{2}, 1<<64 - 1, false, false, false, keyring.Consent{}, provision.Details{}},
		`{"endpoint":"e","record":"AQ==","keys":"Ag==","call":1,"hasUsedKey":true}`:  registerArgs{"e", []byte{1}, []byte{2}, 1, false, false, true, keyring.Consent{}, provision.Details{}},
		`{"id":7,"change":"e30=","call":1,"hasUsedKey":true}`:                        changeRegistrationArgs{7, []byte("{}"), 1, true, keyring.Consent{}},
		`{"id":7,"change":"e30=","call":1}`:                                          changeRegistrationArgs{7, []byte("{}"), 1, false, keyring.Consent{}},
		`{"id":7,"change":"e30=","call":1,"reinstate":true}`:                         changeRegistrationArgs{7, []byte("{}"), 1, false, keyring.Consent{Reinstate: true}},
		`{"id":7,"change":"e30=","call":1,"keepBootstrapKey":true}`:                  changeRegistrationArgs{7, []byte("{}"), 1, false, keyring.Consent{KeepBootstrapKey: true}},
		`{"id":7,"before":5,"most":50}`:                                              messagesArgs{7, 5, 50},
		`{"id":7,"on":true}`:                                                         recordArgs{7, true},
		`{"endpoint":"e","record":"AQ==","keys":"Ag==","call":1,"watch":true}`:       registerArgs{"e", []byte{1}, []byte{2}, 1, true, false, false, keyring.Consent{}, provision.Details{}},
		`{"endpoint":"e","record":"AQ==","keys":"Ag==","call":1,"unclaimed":true}`:   registerArgs{"e", []byte{1}, []byte{2}, 1, false, true, false, keyring.Consent{}, provision.Details{}},
		`{"hasDetails":true}`:                                                        registerResult{true},
		`{"id":7,"suspended":true}`:                                                  suspendArgs{ID: 7, Suspended: true},
		`{"id":7,"tenant":"t1"}`:                                                     moveArgs{7, "t1"},
		`{"object":0,"shard":3,"after":"YwE=","skipRegistrations":true}`:             Migration{In: 3, After: []byte("c\x01"), SkipRegistrations: true},
	} {
		if got, err := owner.Encode(nil, args); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
