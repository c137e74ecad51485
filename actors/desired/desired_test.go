package desired

import (
	"bytes"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/profile"
)

const day = 24 * time.Hour

var (
	start  = time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)
	period = lwm2m.NewPath(1, 0, 2)
)

func keep(values ...profile.Setting) *Kept {
	return New(start, &Revision{Profile: "meter", Number: 7, Values: values}, false)
}

func setting(path string, v lwm2m.Value) profile.Setting {
	p, _ := lwm2m.ParsePath(path)
	return profile.Setting{Path: p, Value: v}
}

// device keeps the period 60. Its state passes through the record at each step.
type device struct {
	*Kept
	t       *testing.T
	now     time.Time
	value   int64
	refuses bool
	writes  []time.Time
}

func newDevice(t *testing.T) *device {
	d := &device{Kept: keep(setting("/1/0/2", lwm2m.Integer(60))), t: t, now: start}
	d.Ask()
	return d
}

// listen shows the value, and carries out the repair that is due.
func (d *device) listen() {
	d.See(period, lwm2m.Integer(d.value), true)
	if d.Judge(d.now, DefaultPace); d.NeedsRepair() && !d.now.Before(d.RepairAt(DefaultPace)) {
		d.BeginRepair(1)
		if d.writes = append(d.writes, d.now); !d.refuses {
			d.value = 60
		}
		d.See(period, lwm2m.Integer(d.value), true)
		d.EndRepair(d.now)
		d.Judge(d.now, DefaultPace)
	}
	var err error
	if d.Kept, err = Parse(d.Append(nil)); err != nil {
		d.t.Fatal(err)
	}
}

func TestStrikes(t *testing.T) {
	for name, tc := range map[string]struct{ steps, want string }{
		"it keeps the value":           {"1h 900h", "same, 1 writes, 0 strikes"},
		"the first repair is at once":  {"undo 1m", "same, 2 writes, 1 strikes"},
		"the next waits for a day":     {"undo 1m undo 23h", "drifted, 2 writes, 2 strikes"},
		"a write earns one strike":     {"undo 1m undo 1h heal 1h undo 1h heal 1h undo 1h", "drifted, 2 writes, 2 strikes"},
		"it undoes at once":            {"undo 1m 24h undo 1m 24h undo 1m 24h 900h", "givenUp, 3 writes, 3 strikes"},
		"it undoes after a day":        {"undo 25h undo 25h undo 25h undo 25h", "givenUp, 3 writes, 3 strikes"},
		"it undoes within each week":   {"undo 167h undo 167h undo 167h", "givenUp, 3 writes, 3 strikes"},
		"it refuses":                   {"refuse undo 24h 24h 24h 24h", "givenUp, 3 writes, 3 strikes"},
		"the third write holds":        {"undo 25h undo 25h 1h", "same, 3 writes, 2 strikes"},
		"a week forgives":              {"undo 25h undo 25h 168h", "same, 3 writes, 0 strikes"},
		"drift after a week is new":    {"undo 25h undo 25h 168h undo 1m", "same, 4 writes, 0 strikes"},
		"a week of drift is no peace":  {"undo 1m undo 1m 900h undo 1m", "givenUp, 3 writes, 3 strikes"},
		"giving up outlasts the drift": {"undo 25h undo 25h undo 25h heal 1h 900h undo 1h", "givenUp, 3 writes, 3 strikes"},
	} {
		d := newDevice(t)
		d.listen()
		for step := range strings.FieldsSeq(tc.steps) {
			switch step {
			case "undo":
				d.value = 5
			case "heal":
				d.value = 60
			case "refuse":
				d.refuses = true
			default:
				pause, _ := time.ParseDuration(step)
				d.now = d.now.Add(pause)
				d.listen()
			}
		}
		if got := fmt.Sprintf("%s, %d writes, %d strikes", d.State(), len(d.writes), d.Strikes(d.now, DefaultPace)); got != tc.want {
			t.Errorf("%s: %s, want %s", name, got, tc.want)
		}
	}
}

// No device gets two repairs within a day, or more than three writes without a week in which it showed no drift.
func TestWritesAreBounded(t *testing.T) {
	for seed := range uint64(300) {
		r, d := rand.New(rand.NewPCG(seed, 0)), newDevice(t)
		var peace time.Time
		for step, writes := 0, 0; step < 200; step++ {
			d.now = d.now.Add(time.Duration(r.Int64N(1<<r.IntN(15))) * time.Minute)
			if r.IntN(4) == 0 {
				d.value, d.refuses = 60*r.Int64N(2), r.IntN(5) == 0
			}
			if !peace.IsZero() && d.now.Sub(peace) >= 7*day {
				writes = 0
			}
			before, drifted := len(d.writes), d.value != 60
			d.listen()
			switch {
			case d.value != 60:
				peace = time.Time{}
			case drifted || peace.IsZero():
				peace = d.now
			}
			n := len(d.writes)
			if writes += n - before; writes > 3 || n > 2 && d.writes[n-1].Sub(d.writes[n-2]) < day {
				t.Fatalf("seed %d, step %d: %d writes without peace, at %v", seed, step, writes, d.writes)
			}
			if d.State() == Drifted && !d.NeedsRepair() || d.State() == Same && d.value != 60 {
				t.Fatalf("seed %d, step %d: %s with the value %d, and no repair", seed, step, d.State(), d.value)
			}
		}
	}
}

func TestValuesCompare(t *testing.T) {
	list := []profile.Setting{setting("/11/0/7/0", lwm2m.Integer(1)), setting("/11/0/7/1", lwm2m.Integer(2))}
	one := func(v lwm2m.Value) []profile.Setting { return []profile.Setting{setting("/9000/0/1", v)} }
	for name, tc := range map[string]struct {
		wanted, seen []profile.Setting
		want         State
	}{
		"a float of 32 bits":   {one(lwm2m.Float(21.3)), one(lwm2m.Float(float64(float32(21.3)))), Same},
		"an integer in text":   {one(lwm2m.Integer(5)), one(lwm2m.String("5")), Same},
		"bytes without a type": {one(lwm2m.Integer(5)), one(lwm2m.Opaque([]byte{5})), Unknown},
		"a long text":          {one(lwm2m.String("a")), one(lwm2m.String(strings.Repeat("a", 9000))), Drifted},
		"nothing":              {list, nil, Unknown},
		"all instances":        {list, []profile.Setting{list[1], list[0]}, Same},
		"an instance too few":  {list, list[:1], Drifted},
		"an instance too many": {list[:1], list, Drifted},
		"an empty list":        {list, []profile.Setting{setting("/11/0/7", lwm2m.Value{})}, Drifted},
	} {
		k := keep(tc.wanted...)
		for _, v := range tc.seen {
			k.See(v.Path, v.Value, true)
		}
		if k.Judge(start, DefaultPace); k.State() != tc.want || len(k.Append(nil)) > 300 {
			t.Errorf("%s: %s in %d bytes, want %s", name, k.State(), len(k.Append(nil)), tc.want)
		}
	}
}

func TestObjectLists(t *testing.T) {
	for links, want := range map[string]string{
		"</1/0>,</3/0>":        "/1/0/2 unknown, /3/0/14 unknown",
		"</1/3>,</3>":          "/1/3/2 unknown, /3/0/14 unknown",
		"</1/1>,</1/2>,</4/0>": "/1/0/2 missing, /3/0/14 missing",
	} {
		list, err := link.ParseObjects([]byte(links))
		k := keep(setting("/1/0/2", lwm2m.Integer(60)), setting("/3/0/14", lwm2m.String("Z")))
		k.List(start, list.Objects)
		a, b := &k.Settings[0], &k.Settings[1]
		if got := fmt.Sprintf("%s %s, %s %s", a.Path(), a.Status, b.Path(), b.Status); got != want || err != nil {
			t.Errorf("%s: %s, %v; want %s", links, got, err, want)
		}
	}
}

func TestNewRevision(t *testing.T) {
	var many []profile.Setting
	for id := range uint16(MaxValues + 1) {
		many = append(many, profile.Setting{Path: lwm2m.NewPath(40000, 0, id), Value: lwm2m.Integer(1)})
	}
	for want, values := range map[string][]profile.Setting{
		`{"profile":"meter","number":0,"values":[{"path":"/1/0/2","type":"Integer","value":60}]}`: {
			setting("/1/0/2", lwm2m.Float(60)), setting("/33629/0/1", lwm2m.String("coap://a")), setting("/0/0/5", lwm2m.Opaque([]byte{1})),
		},
		"the profile has no values that can be copied to devices":                            {setting("/5/0/1", lwm2m.String("coap://a"))},
		"/3/0/3 is not writable":                                                             {setting("/3/0/3", lwm2m.String("1"))},
		`/1/0/2 has the type Integer, but the profile contains the String "x"`:               {setting("/1/0/2", lwm2m.String("x"))},
		"/1/0/2 is a single-instance resource, but the profile specifies resource instances": {setting("/1/0/2/0", lwm2m.Integer(1))},
		"/40000/0/1 cannot be written, because no device type defines it":                    {setting("/40000/0/1", lwm2m.Time(1))},
		"the profile has 101 values, but the limit is 100":                                   many,
		"the profile's values have 16385 bytes, but the limit is 16384":                      {setting("/3/0/14", lwm2m.String(strings.Repeat("a", MaxBytes+1)))},
	} {
		r, err := NewRevision(&profile.Profile{Name: "meter", Values: values}, model.Core())
		got, _ := json.Marshal(r)
		if err != nil {
			got = []byte(err.Error())
		}
		if string(got) != want {
			t.Errorf("%s\nwant %s", got, want)
		}
	}
}

const golden = "0100010000056d6574657207080980d8d8efb268d0e7d8efb268000002020001c081e0efb268010300010000000202780103000100000002020a00010080d8d8efb268010300030000000e01015a00"

func TestRecord(t *testing.T) {
	k := keep(setting("/1/0/2", lwm2m.Integer(60)), setting("/3/0/14", lwm2m.String("Z")))
	k.LastBefore = 8
	k.Wrote(start.Add(time.Second))
	k.See(period, lwm2m.Integer(5), true)
	k.Judge(start.Add(time.Minute), DefaultPace)
	k.Recheck(lwm2m.NewPath(3))
	k.BeginRepair(9)
	record := k.Append(nil)
	if got := hex.EncodeToString(record); got != golden {
		t.Errorf("the record is %s", got)
	}
	if again, err := Parse(record); err != nil || !bytes.Equal(again.Append(nil), record) {
		t.Errorf("it is read as %+v, %v", again, err)
	}
	for n := range record {
		if _, err := Parse(record[:n]); err == nil {
			t.Errorf("%d of %d bytes are read", n, len(record))
		}
	}
}

func FuzzParse(f *testing.F) {
	record, _ := hex.DecodeString(golden)
	f.Add(record)
	f.Fuzz(func(t *testing.T, b []byte) {
		k, err := Parse(b)
		if err != nil {
			return
		}
		k.Judge(start, DefaultPace)
		if again, err := Parse(k.Append(nil)); err != nil || !bytes.Equal(again.Append(nil), k.Append(nil)) {
			t.Errorf("%x is written as %x: %v", b, k.Append(nil), err)
		}
	})
}

func TestTheFirstWriteIsNotTheRepairOfTheDay(t *testing.T) {
	for _, c := range []struct {
		readBack int64
		isPaced  bool
	}{{60, false}, {5, true}} {
		k := keep(setting("/1/0/2", lwm2m.Integer(60)))
		write := func(now time.Time, readBack int64) {
			k.BeginRepair(9)
			k.See(period, lwm2m.Integer(readBack), true)
			k.EndRepair(now)
			k.Judge(now, DefaultPace)
			k.See(period, lwm2m.Integer(5), true)
			k.Judge(now.Add(time.Minute), DefaultPace)
		}
		k.Ask()
		write(start.Add(time.Second), c.readBack)
		later := start.Add(time.Hour)
		if due := k.RepairAt(DefaultPace); due.After(later) != c.isPaced {
			t.Errorf("after a first write that was read back as %d, the repair is due at %v", c.readBack, due)
		}
		write(later, 60)
		if due := k.RepairAt(DefaultPace); !due.Equal(later.Add(24 * time.Hour)) {
			t.Errorf("after a repair, the next one is due at %v", due)
		}
	}
}
