package telemetry

import (
	"encoding/json"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
)

// TestArgumentsAreGolden: they are formats between nodes (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	text := "x"
	for want, args := range map[string]any{
		`{"shard":3,"device":7,"type":"t","from":1,"to":2,"revert":true,"after":"a","limit":6,"count":true}`:    findArgs{In: 3, Device: 7, Type: "t", From: 1, To: 2, Revert: true, After: "a", Limit: 6, Count: true},
		`{"shard":3,"alarms":true,"severities":"Ag==","statuses":"AQ==","value":"x","from":1,"to":2,"limit":6}`: reportArgs{In: 3, Alarms: true, Severities: []series.Severity{series.Major}, Statuses: []series.Status{series.Active}, Value: &text, From: 1, To: 2, Limit: 6},
		`{"device":7,"series":["a.b"],"from":1,"to":2,"interval":{"count":1,"unit":100}}`:                       tableArgs{Device: 7, Series: []string{"a.b"}, From: 1, To: 2, Interval: series.Interval{Count: 1, Unit: 'd'}},
		`{"Since":[1,2,3],"Default":4,"Rules":[{"Data":1,"Type":"t","Fragment":"f","Source":7,"Since":5}]}`:     Kept{Since: [3]int64{1, 2, 3}, Default: Alarms, Rules: []Rule{{Measurements, "t", "f", 7, 5, OnlySource}}},
		`{"device":7,"new":[{}]}`:                       newArgs{Device: 7, New: []json.RawMessage{[]byte("{}")}},
		`{"device":7,"new":null,"resumes":true}`:        newArgs{Device: 7, Resumes: true},
		`{"id":"a","text":"x","severity":2,"status":3}`: alarmArgs{keyArgs: keyArgs{"a"}, Text: &text, Severity: series.Major, Status: series.Cleared},
		`{"id":"a","change":{"text":"x"}}`:              changeArgs{keyArgs: keyArgs{"a"}, Change: &platform.EventChange{Text: &text}},
		`{"id":"a","head":{"upload":1,"part":2,"length":3},"name":"n","type":"t","replace":true}`: fileArgs{keyArgs{"a"}, &binaries.Head{Upload: 1, Part: 2, Length: 3}, "n", "t", true},
		`{"device":7,"type":"t","from":1,"to":2}`:                                                 removeArgs{Device: 7, Type: "t", From: 1, To: 2},
		`{"items":[{"id":"a","shape":0,"row":"AQ=="}]}`:                                           part{Items: []item{{ID: "a", Row: []byte{1}}}},
		`{"items":[{"at":"a","id":"b","stored":"AQ=="}]}`:                                         reports{Items: []report{{At: "a", ID: "b", Stored: []byte{1}}}},
		`{"items":[{"at":"a","id":"b","stored":null,"size":9}]}`:                                  reports{Items: []report{{At: "a", ID: "b", Size: 9}}},
		`{"items":[{"id":"a","shape":0,"row":null,"size":9}]}`:                                    part{Items: []item{{ID: "a", Size: 9}}},
		`{"shard":0,"from":0,"to":0,"after":"a","tie":2,"limit":1,"inline":9,"only":["b"]}`:       reportArgs{After: "a", Tie: 2, Limit: 1, Inline: 9, Only: []string{"b"}},
		`{"shard":0,"from":0,"to":0,"limit":1,"inline":9,"only":["b"]}`:                           findArgs{Limit: 1, Inline: 9, Only: []string{"b"}},
		`{"shard":0,"from":0,"to":0,"until":"a","limit":1,"peek":true}`:                           findArgs{Until: "a", Limit: 1, Peek: true},
		`{"device":7,"from":0,"to":0,"zone":"UTC","values":9}`:                                    tableArgs{Device: 7, Zone: "UTC", Values: 9},
		`{"series":null,"rows":null,"next":5}`:                                                    tablePart{Next: new(int64(5))},

		`{"Since":[0,0,0],"Default":0,"Rules":[{"Data":1,"Type":"","Fragment":"","Source":7,"Since":5,"Reach":1}],"BySpecificity":true,"Named":2,"Groups":[7]}`: movedKept{
			Kept{Rules: []Rule{{Measurements, "", "", 7, 5, Members}}, BySpecificity: true, Named: Events}, []ids.Object{7},
		},

		`{"shapes":["AQ=="],"devices":[7],"names":["n"],"rows":"Ag==","rest":{"shard":3,"from":1,"to":2,"limit":0,"bytes":9,"span":5}}`: block{
			Shapes: [][]byte{{1}}, Devices: []ids.Object{7}, Names: []string{"n"}, Rows: []byte{2}, Rest: &blockArgs{findArgs{In: 3, From: 1, To: 2}, 9, 5},
		},

		`{"shard":3,"from":1,"to":2,"limit":0,"every":{"count":1,"unit":100},"zone":"UTC","begin":{"Device":7,"Time":1,"N":2},"onlyRange":true}`: runArgs{
			findArgs{In: 3, From: 1, To: 2}, series.Interval{Count: 1, Unit: 'd'}, "UTC", series.Key{Device: 7, Time: 1, N: 2}, true,
		},
		`{"texts":"AQ==","rows":"Ag==","next":{"Device":7,"Time":0,"N":0},"from":1,"to":2}`: run{[]byte{1}, []byte{2}, &series.Key{Device: 7}, 1, 2},

		`{"shard":0,"from":0,"to":0,"limit":1,"groups":[7,9]}`: reportArgs{Limit: 1, Groups: []ids.Object{7, 9}},
		`{"shard":3,"groups":[7]}`:                             groupAlarmsArgs{shardArgs{3}, []ids.Object{7}, nil},
		`{"shard":3,"groups":[7],"candidates":[8]}`:            groupAlarmsArgs{shardArgs{3}, []ids.Object{7}, []ids.Object{8}},
		`{"at":"a","id":"b","stored":null,"source":"n"}`:       report{At: "a", ID: "b", Source: "n"},
		`{"total":0,"groups":null,"skipped":2}`:                shardAlarms{Skipped: 2},

		`{"id":"a","delete":true,"if":{"shard":0,"from":1,"to":2,"limit":0}}`: alarmArgs{keyArgs: keyArgs{"a"}, Delete: true, If: &reportArgs{From: 1, To: 2}},
		`{"id":"a","if":{"shard":0,"from":1,"to":2,"limit":0}}`:               changeArgs{keyArgs: keyArgs{"a"}, If: &reportArgs{From: 1, To: 2}},
	} {
		if got, err := owner.Encode(nil, args); err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
