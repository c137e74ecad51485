package observework

import (
	"encoding/hex"
	"reflect"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/observe"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

var start = time.UnixMilli(1_800_000_000_000)

func list(text string) []query.Attribute {
	attributes, err := query.ParseAttributes(strings.FieldsFunc(text, func(r rune) bool { return r == '&' }))
	if err != nil {
		panic(err)
	}
	return attributes
}

func path(text string) lwm2m.Path {
	p, err := lwm2m.ParsePath(text)
	if err != nil {
		panic(err)
	}
	return p
}

// object has resources from 1 on, with these attributes.
func object(id uint16, instances int, attributes ...string) devicetype.Marked {
	m := devicetype.Marked{Object: id}
	for i := range instances {
		m.Instances = append(m.Instances, uint16(i))
	}
	for i, text := range attributes {
		m.Resources = append(m.Resources, devicetype.MarkedResource{ID: uint16(i + 1), Attributes: list(text)})
	}
	return m
}

func refusal(p string, code coap.Code) Refusal {
	return Refusal{AutoKey: AutoKey{Path: path(p)}, Code: code, Reason: ReasonOf(code), At: start, Tries: 1}
}

func room(n int) Refusal { return Refusal{AutoKey: AutoKey{Kind: Room}, Held: n, Reason: Full} }

func TestPlan(t *testing.T) {
	unit := object(7, 1, "", "")
	unit.Resources[1].Unit = true
	for _, tc := range []struct {
		name     string
		wanted   Wanted
		refusals []Refusal
		want     string // ! has no room, ? is the probe, = is covered
	}{
		{"the coarsest path", Wanted{Marked: []devicetype.Marked{object(7, 1, ""), object(8, 1, "", ""), object(9, 2, "")}}, nil, "/7/0/1 /8/0 /9"},
		{"attributes", Wanted{Marked: []devicetype.Marked{object(7, 1, "st=1", "")}, Periods: list("pmin=5")}, nil, "/7/0/1:pmin=5&st=1 /7/0/2:pmin=5"},
		{"one instance fails", Wanted{Marked: []devicetype.Marked{object(7, 2, "", "")}},
			[]Refusal{refusal("/7", coap.InternalServerError), refusal("/7/0", coap.InternalServerError)}, "/7/0/1 /7/0/2 /7/1"},
		{"4.05 holds for all instances", Wanted{Marked: []devicetype.Marked{object(7, 2, "", "")}},
			[]Refusal{refusal("/7", coap.MethodNotAllowed), refusal("/7/0", coap.MethodNotAllowed)}, "/7/0/1 /7/0/2 /7/1/1 /7/1/2"},
		{"the unit comes first", Wanted{Marked: []devicetype.Marked{{Object: 3303, Instances: []uint16{0, 1}, Resources: []devicetype.MarkedResource{{ID: 5700}, {ID: 5701, Unit: true}}}}},
			[]Refusal{refusal("/3303", coap.MethodNotAllowed), refusal("/3303/0", coap.MethodNotAllowed)}, "/3303/0/5701 /3303/0/5700 /3303/1/5701 /3303/1/5700"},
		{"a busy device", Wanted{Marked: []devicetype.Marked{object(7, 2, "")}}, []Refusal{refusal("/7", coap.ServiceUnavailable)}, "/7"},
		{"sharing would cost a threshold", Wanted{Marked: []devicetype.Marked{object(7, 1, "st=1", "")}},
			[]Refusal{refusal("/7/0/2", coap.MethodNotAllowed)}, "/7/0/1:st=1 /7/0/2"},
		{"periods are merged before thresholds", Wanted{Marked: []devicetype.Marked{object(7, 1, "pmin=5", "pmin=9"), object(8, 1, "st=1", "")}},
			[]Refusal{room(3)}, "/7/0:pmin=5 /8/0/1:st=1 /8/0/2"},
		{"an object makes room for all others", Wanted{Marked: []devicetype.Marked{object(7, 1, "st=1", ""), object(8, 5, "st=1", "")}},
			[]Refusal{room(3)}, "/7/0/1:st=1 /7/0/2 /8"},
		{"the most resources stay", Wanted{Marked: []devicetype.Marked{object(7, 1, ""), object(8, 1, ""), object(9, 2, "")}},
			[]Refusal{room(1)}, "/7/0/1!? /8/0/1! /9"},
		{"units and extras go first", Wanted{Marked: []devicetype.Marked{unit, object(8, 1, "")}, Extra: []lwm2m.Path{path("/5/0/3")}},
			[]Refusal{room(2), refusal("/7", coap.MethodNotAllowed), refusal("/7/0", coap.MethodNotAllowed)}, "/7/0/1 /7/0/2! /8/0/1 /5/0/3!"},
		{"people's observations take room", Wanted{Marked: []devicetype.Marked{object(7, 1, "st=1", ""), object(8, 1, "")}, ByHand: observe.Set{{Paths: []lwm2m.Path{path("/8")}}}},
			[]Refusal{room(2)}, "/7/0 /8/0/1="},
		{"a meter shares nothing", Wanted{Marked: []devicetype.Marked{object(10262, 1, "", ""), object(10266, 2, "")}}, nil, "/10262/0/1 /10262/0/2 /10266/0/1 /10266/1/1"},
		{"nor after a refusal", Wanted{Marked: []devicetype.Marked{object(10272, 1, "")}}, []Refusal{refusal("/10272/0/1", coap.MethodNotAllowed)}, "/10272/0/1"},
		{"nor without room", Wanted{Marked: []devicetype.Marked{object(10266, 2, "", "")}}, []Refusal{room(2)}, "/10266/0/1 /10266/0/2 /10266/1/1!? /10266/1/2!"},
		{"nor with people", Wanted{Marked: []devicetype.Marked{object(10266, 2, "")}, ByHand: observe.Set{{Paths: []lwm2m.Path{path("/10266/0"), path("/10266/1/1")}}}},
			nil, "/10266/0/1 /10266/1/1="},
	} {
		var got []string
		for _, s := range AutoPlan(&tc.wanted, &AutoHistory{Refusals: tc.refusals}) {
			text := strings.TrimSuffix(s.Path.String()+":"+AttributesText(s.Attributes), ":")
			got = append(got, text+map[bool]string{true: "!"}[s.NoRoom]+map[bool]string{true: "?"}[s.Probe]+map[bool]string{true: "="}[s.Covered])
		}
		if strings.Join(got, " ") != tc.want {
			t.Errorf("%s: %s, want %s", tc.name, got, tc.want)
		}
	}
}

func TestValueWaitsForAUnitThatFailedOnlyBriefly(t *testing.T) {
	sensor := devicetype.Marked{Object: 3303, Instances: []uint16{0}, ValuesAlone: true}
	sensor.Resources = []devicetype.MarkedResource{{ID: 5700}, {ID: 5701, Unit: true}}
	wanted := &Wanted{Marked: []devicetype.Marked{sensor}}
	for _, reason := range []Reason{Silent, Busy} {
		var h AutoHistory
		for try := 1; try <= quickTries; try++ {
			failure := h.Add(Refusal{AutoKey: AutoKey{Path: path("/3303/0/5701")}, Reason: reason, At: start}, time.Minute)
			steps := AutoPlan(wanted, &h)
			if try < quickTries && (len(steps) != 2 || !steps[1].NotBefore.Equal(failure.Next)) {
				t.Errorf("reason %d, attempt %d: the value does not wait for its unit: %+v", reason, try, steps)
			}
			if try == quickTries && (len(steps) != 1 || steps[0].Path != path("/3303/0")) {
				t.Errorf("reason %d, last attempt: the instance is not observed: %+v", reason, steps)
			}
		}
	}
}

func TestPausesGrow(t *testing.T) {
	for code, want := range map[coap.Code][]time.Duration{
		coap.ServiceUnavailable: {time.Minute, 4 * time.Minute, time.Hour, 6 * time.Hour, day, day},
		coap.NotFound:           {day, day},
	} {
		h, r := &AutoHistory{}, refusal("/7/0/1", code)
		for i, pause := range want {
			next := h.Add(r, time.Minute).Next
			if next.Sub(r.At) != pause {
				t.Errorf("%s, refusal %d: %v, want %v", code, i+1, next.Sub(r.At), pause)
			}
			r.At = next
		}
	}
}

func TestOnlyLostRequestsAreForgottenAfterASuccess(t *testing.T) {
	for reason, tries := range map[Reason]int{Silent: 1, Busy: 4} {
		h, r := &AutoHistory{}, Refusal{AutoKey: AutoKey{Path: path("/7/0/1")}, Reason: reason, At: start}
		for range 3 {
			h.Add(r, 0)
			h.Accepted(start, r.AutoKey, 1)
		}
		if got := h.Add(r, 0).Tries; got != tries {
			t.Errorf("reason %d: %d tries, want %d", reason, got, tries)
		}
	}
}

func TestFullHistoryRests(t *testing.T) {
	h := &AutoHistory{}
	for i := range maxRefusals + 10 {
		h.Add(refusal("/7/"+strconv.Itoa(i), coap.ServiceUnavailable), time.Second)
	}
	if at := h.NotBefore(AutoKey{Path: path("/8")}); len(h.Refusals) != maxRefusals || at.Sub(start) != time.Hour {
		t.Errorf("%d refusals, the next request after %v", len(h.Refusals), at.Sub(start))
	}
}

func TestRefusalsAreForgotten(t *testing.T) {
	for _, tc := range []struct {
		age   time.Duration
		alarm uint32
		kept  int
	}{{6 * day, 0, 1}, {week, 0, 0}, {day - 1, 1, 1}, {day, 1, 0}} {
		h := &AutoHistory{Refusals: []Refusal{refusal("/7", coap.MethodNotAllowed)}, Alarms: [2]uint32{tc.alarm}}
		if h.Registered(start.Add(tc.age)); len(h.Refusals) != tc.kept {
			t.Errorf("%+v: %d kept", tc, len(h.Refusals))
		}
	}
}

func TestCombine(t *testing.T) {
	for _, tc := range [][3]string{
		{"pmin=5&pmax=60", "pmin=10", "pmax=60&pmin=10"},
		{"pmin=600", "pmax=60", "pmin=60&pmax=60"},
		{"pmax=60", "pmin=600", "pmax=600&pmin=600"},
		{"pmin=600", "pmax=0", "pmin=600&pmax=0"},
		{"", "pmin=600&pmax=60", "pmin=600"},
		{"pmin=5&st=1", "st", "pmin=5"},
		{"pmin=5&gt=10", "lt=20", "pmin=5&lt=20"},
	} {
		if got := AttributesText(Combine(list(tc[0]), list(tc[1]))); got != tc[2] {
			t.Errorf("%s under %s is %s, want %s", tc[0], tc[1], got, tc[2])
		}
	}
}

const storedHistory = "07000202008001020080c0e285e36880b095d8e3680300030000000905636f6e3d310303a002010a80c0e285e36880c0e285e368020003000000040900000000000000ffff000001010003"

func sampleHistory() *AutoHistory {
	return &AutoHistory{
		Alarms: [2]uint32{7, 0},
		Refusals: []Refusal{
			{AutoKey: AutoKey{Kind: AutoAttributes, Path: path("/3/0/9"), Text: "con=1"}, Code: coap.BadRequest, Tries: 2, At: start, Next: start.Add(day), Resolved: true},
			{AutoKey: AutoKey{Kind: Room, Path: path("/3/0")}, Reason: Full, Code: coap.InternalServerError, Held: 10, Tries: 1, At: start, Next: start, Read: true},
		},
		Cancels: observe.Set{{Token: ids.Token{9}, Paths: []lwm2m.Path{path("/3")}, Format: lwm2m.FormatNone, Auto: true}},
	}
}

func TestStoredHistory(t *testing.T) {
	raw := sampleHistory().Append(nil)
	if got := hex.EncodeToString(raw); got != storedHistory {
		t.Errorf("%s, want %s", got, storedHistory)
	}
	f := wire.NewFields(raw)
	if got := ParseAutoHistory(&f); f.Err() != nil || !reflect.DeepEqual(&got, sampleHistory()) {
		t.Errorf("%+v, %v", got, f.Err())
	}
	for n := range raw {
		f := wire.NewFields(raw[:n])
		if h := ParseAutoHistory(&f); f.Err() == nil && (len(h.Refusals) != 2 || len(h.Cancels) != 0) {
			t.Errorf("cut at %d: %+v", n, h)
		}
	}
}

func FuzzParse(f *testing.F) {
	f.Add(sampleHistory().Append(nil))
	f.Fuzz(func(t *testing.T, raw []byte) {
		fields := wire.NewFields(raw)
		h := ParseAutoHistory(&fields)
		if fields.Err() != nil || h.IsEmpty() {
			return
		}
		fields = wire.NewFields(h.Append(nil))
		if again := ParseAutoHistory(&fields); fields.Err() != nil || !reflect.DeepEqual(again, h) {
			t.Errorf("%+v, then %+v, %v", h, again, fields.Err())
		}
	})
}

func BenchmarkPlan(b *testing.B) {
	for _, instances := range []int{4, 40, 400, 4000} {
		b.Run(strconv.Itoa(instances), func(b *testing.B) {
			w := &Wanted{Marked: []devicetype.Marked{object(7, instances, "st=1", "", "")}}
			h := &AutoHistory{Refusals: []Refusal{room(10), refusal("/7", coap.MethodNotAllowed), refusal("/7/0", coap.MethodNotAllowed)}}
			for b.Loop() {
				AutoPlan(w, h)
			}
		})
	}
}
