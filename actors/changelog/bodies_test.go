package changelog

import (
	"encoding/json"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// A new class of records needs a decision here. The value is the kinds that its writers log.
func TestEachClassIsLoggedOrNot(t *testing.T) {
	const no = Kinds(0)
	logged := map[wire.Class]Kinds{
		wire.ClassValue: Values, wire.ClassMeasurement: Measurements, wire.ClassChunk: Measurements, wire.ClassReport: Events | Alarms,
		wire.ClassAlarm: Alarms, wire.ClassOperation: Operations, wire.ClassRegistration: Registrations | Devices, wire.ClassEvent: Registrations,
		wire.ClassContact: CheckIns | Devices, wire.ClassObject: Devices, wire.ClassRelation: Devices,

		wire.ClassCutoff:     no,
		wire.ClassRetraction: no,
		// Secrets.
		wire.ClassCredentials: no, wire.ClassProvision: no, wire.ClassClaim: no, wire.ClassSecret: no, wire.ClassSideSessions: no, wire.ClassPiece: no,
		wire.ClassResumption: no,
		// Indexes, timers and other bookkeeping.
		wire.ClassActive: no, wire.ClassByDevice: no, wire.ClassOwned: no, wire.ClassAddress: no, wire.ClassCID: no, wire.ClassSecure: no,
		wire.ClassTimer: no, wire.ClassOnce: no, wire.ClassMeta: no, wire.ClassShape: no, wire.ClassName: no, wire.ClassHandshakes: no,
		wire.ClassTimeline: no, wire.ClassOperationIndex: no, wire.ClassJournal: no, wire.ClassDiary: no,
		// Work whose steps and results are logged as other kinds.
		wire.ClassBootstrap: no, wire.ClassJob: no, wire.ClassBulk: no, wire.ClassFirmware: no, wire.ClassCampaigns: no, wire.ClassDecoding: no, wire.ClassDesired: no, wire.ClassRuleState: no,
		wire.ClassFields: no, wire.ClassPayload: no, wire.ClassGateway: no, wire.ClassWake: no,
		// Files and external IDs.
		wire.ClassBinary: no, wire.ClassFile: no, wire.ClassBytes: no, wire.ClassImage: no, wire.ClassExternal: no,
		// The system group.
		wire.ClassTenant: no, wire.ClassUser: no, wire.ClassToken: no, wire.ClassLock: no, wire.ClassAudit: no, wire.ClassDefinition: no,
		// Data out itself.
		wire.ClassChange: no, wire.ClassReader: no, wire.ClassDeadLetter: no, wire.ClassRealtime: no, wire.ClassDeletion: no,
	}
	var all Kinds
	for _, class := range wire.StateClasses {
		kinds, decided := logged[class]
		if all |= kinds; !decided {
			t.Errorf("class %c: are its changes logged for data out?", class)
		}
	}
	if all != AllKinds {
		t.Errorf("no class gives %s", AllKinds&^all)
	}
}

func TestBlankURLs(t *testing.T) {
	for text, want := range map[string]string{
		"":                                      "",
		"a: b@c token=1":                        "a: b@c token=1",
		"https://h/a@b?v=1&monk=2":              "https://h/a@b?v=1&monk=2",
		"coaps://[::1]:5684/fw":                 "coaps://[::1]:5684/fw",
		"from https://ann:p@ss@h/fw and more@":  "from https://********@h/fw and more@",
		"a://u:p@h b://t@h\nc://h?Token=x#y":    "a://********@h b://********@h\nc://h?Token=********#y",
		"s://h?sv=1&sig=a%2B&X-Amz-Signature=b": "s://h?sv=1&sig=********&X-Amz-Signature=********",
		`{"u":"s:\/\/u:p@h\/?key=a\/b","v":1}`:  `{"u":"s:\/\/********@h\/?key=********","v":1}`,
		`["s://h?a=1\u0026sig=b\u0026c=d\n"]`:   `["s://h?a=1\u0026sig=********\u0026c=d\n"]`,
		`"{\"url\":\"s://h?pwd=b\"}"`:           `"{\"url\":\"s://h?pwd=********\"}"`,

		"http://127.0.0.1,ops@example.com": "http://127.0.0.1,ops@example.com",
		"s://[::1]:80;a@b s://h.test,a@b":  "s://[::1]:80;a@b s://h.test,a@b",
		"s://h:80/a@b s://h?mail=a@b":      "s://h:80/a@b s://h?mail=a@b",
		"s://a.b:12,x@h s://u:p,w@h":       "s://********@h s://********@h",
		"s://h.test/,s://u:p@h":            "s://h.test/,s://********@h",
		"s://h.test,s://u:p@h":             "s://h.test,s://********@h",
		`s://u:p/w@h/ s://u:1p\u0026w@h`:   "s://********@h/ s://********@h",
		"s://h/#access_token=x&state=1":    "s://h/#access_token=********&state=1",
		"s://h/?auth=x&author=y":           "s://h/?auth=********&author=y",
		"s://h/?token=x,y;level=7":         "s://h/?token=********;level=7",
	} {
		if got := BlankURLs(text); got != want {
			t.Errorf("%s: %s, want %s", text, got, want)
		}
	}
}

func FuzzBlankURLs(f *testing.F) {
	f.Add(`{"u":"s:\/\/u:p@h\/?key=a\/b\u0026sig=\\"}`)
	f.Fuzz(func(t *testing.T, text string) {
		if got := BlankURLs(text); json.Valid([]byte(text)) && !json.Valid([]byte(got)) {
			t.Errorf("%s has become %s", text, got)
		}
	})
}

func TestSubjectWithoutAReaderCostsNothing(t *testing.T) {
	var others Writer
	others.Want("other", AllKinds)
	for _, s := range []*Subject{nil, {Log: new(Writer)}, {Log: &others}} {
		var b wire.Batch
		allocs := testing.AllocsPerRun(10, func() {
			s.LogMeasurement(&b, &series.Shape{Type: "t"}, &series.Point{})
			s.LogEvent(&b, Created, series.Key{}, &series.Event{})
			s.LogAlarm(&b, Created, &series.Alarm{})
			s.LogValues(&b, &ValueSet{Values: []Value{{lwm2m.NewPath(3, 0, 9), lwm2m.Integer(1), time.Time{}}}})
			s.LogDeletion(&b, Devices, Deletion{ID: "1"})
		})
		if allocs > 0 || b.Len() > 0 {
			t.Errorf("%v allocations and %d writes", allocs, b.Len())
		}
	}
}
