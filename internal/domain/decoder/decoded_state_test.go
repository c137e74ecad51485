package decoder

import (
	"bytes"
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
)

// restart takes a state through its record.
func restart(t *testing.T, s *State) {
	t.Helper()
	record := s.Append(nil)
	read, err := ParseState(record)
	if *s = read; err != nil || !bytes.Equal(read.Append(nil), record) {
		t.Fatalf("%x: %v", record, err)
	}
}

// advance shows the new readings, with a bar for a gap, and then the alarms.
func advance(t *testing.T, s *State, r *Result) string {
	var words []string
	news, alarms := s.Advance(noon.Add(time.Hour), r)
	for _, field := range news {
		for _, x := range field.Readings {
			if x.AfterGap {
				words = append(words, "|")
			}
			words = append(words, x.Value.String())
		}
	}
	for _, a := range alarms {
		words = append(words, a.Type+":"+a.Status)
	}
	restart(t, s)
	return strings.Join(words, " ")
}

const highAlarm = `{"lists":{"log":{"time":"ts"}},"fields":{"log[].n":{"alarm":` +
	`{"type":"high","severity":"MAJOR","status":"ACTIVE","text":"high","when":{"type":"number","rule":"greater","value":8}}}}}`

func TestAdvance(t *testing.T) {
	type step struct {
		instance  uint16
		log, want string // readings as hour=value
	}
	for name, steps := range map[string][]step{
		"the newest decides":      {{0, "2=1 1=9", "9 1 high:CLEARED"}, {0, "3=1 4=9", "1 9 high:ACTIVE"}, {0, "5=1", "1 high:CLEARED"}, {0, "6=1", "1"}},
		"repeats and late ones":   {{0, "3=1 4=9", "1 9 high:ACTIVE"}, {0, "3=1 4=9", ""}, {0, "1=1", ""}, {0, "4=9 5=10", "10 high:ACTIVE"}},
		"an unused slot":          {{0, "1=1 xx=0", "1 high:CLEARED"}, {0, "2=9 xx=0", "9 high:ACTIVE"}},
		"a clock that is set":     {{0, "1=1", "1 high:CLEARED"}, {0, "xx=2", "2"}, {0, "1=1 3=9", "9 high:ACTIVE"}},
		"equal times":             {{0, "3=1 3=9", "1 9 high:ACTIVE"}, {0, "3=1 3=9", ""}, {0, "3=2", "2 high:CLEARED"}},
		"two sensors, one alarm":  {{0, "1=9", "9 high:ACTIVE"}, {1, "1=1", "1"}, {1, "2=9", "9 high:ACTIVE"}, {0, "2=1", "1"}, {1, "3=1", "1 high:CLEARED"}},
		"a clock that is ahead":   {{0, "14=1 20=9", "1 9 high:ACTIVE"}, {0, "14=1 20=9", ""}, {0, "14=1", ""}, {0, "12=2", "2 high:CLEARED"}, {0, "12=2 20=9", ""}},
		"gaps in a regular list":  {{0, "0=1", "1 high:CLEARED"}, {0, "3=2 4=3 5=4 8=5", "| 2 3 4 | 5"}},
		"a gap before one item":   {{0, "0=1 1=2 2=3", "1 2 3 high:CLEARED"}, {0, "6=4", "| 4"}, {0, "10=5", "5"}},
		"no gaps in another list": {{0, "0=1 1=2 3=3 9=4", "1 2 3 4 high:CLEARED"}},
	} {
		var s State
		for i, c := range steps {
			var items []string
			for word := range strings.FieldsSeq(c.log) {
				hour, n, _ := strings.Cut(word, "=")
				items = append(items, fmt.Sprintf(`{"ts":"2026-01-01T%02s:00:00Z","n":%s}`, hour, n))
			}
			r := convert(t, highAlarm, payloadAt(noon.Add(time.Duration(i)*time.Minute), c.instance), `{"log":[`+strings.Join(items, ",")+`]}`)
			if got := advance(t, &s, r); got != c.want {
				t.Errorf("%s, step %d: %q, want %q", name, i, got, c.want)
			}
		}
	}
}

func TestRenamedFieldClearsItsAlarm(t *testing.T) {
	var s State
	advance(t, &s, convert(t, highAlarm, payloadAt(noon, 0), `{"log":[{"n":9}]}`))
	renamed := convert(t, strings.Replace(highAlarm, "[].n", "[].m", 1), payloadAt(noon.Add(time.Second), 0), `{"log":[{"m":1}]}`)
	if got := advance(t, &s, renamed); got != "1 high:CLEARED" {
		t.Error(got)
	}
}

func TestReadingsWithoutTime(t *testing.T) {
	var s State
	for i, c := range []struct {
		arrival time.Duration
		want    string
	}{{0, "1"}, {0, "1"}, {-time.Minute, ""}} { // the last is a dead letter that is sent again
		if got := advance(t, &s, convert(t, "", payloadAt(noon.Add(c.arrival), 0), `{"n":1}`)); got != c.want {
			t.Errorf("step %d: %q, want %q", i, got, c.want)
		}
	}
	if s.Revise(convert(t, "", payloadAt(noon, 0), `{"n":1}`)); s.Fields[0].Value != lwm2m.Integer(1) {
		t.Error("a value that was decoded alike is gone")
	}
	if s.Revise(convert(t, "", payloadAt(noon, 0), `{"n":2}`)); s.Fields[0].Value.Kind() != lwm2m.KindNone {
		t.Errorf("after a mend the last value is %s", s.Fields[0].Value)
	}
}

func TestFieldsAreBounded(t *testing.T) {
	var s State
	for i := range MaxFields + 5 {
		s.Advance(noon, convert(t, "", payloadAt(noon.Add(time.Duration(i)*time.Second), 0), fmt.Sprintf(`{"always":1,"n%d":1}`, i)))
	}
	if len(s.Fields) != MaxFields || s.Fields[0].Name != "always" {
		t.Errorf("%d fields, first %s", len(s.Fields), s.Fields[0].Name)
	}
}

func meterResult(t *testing.T, at time.Time, digits string) *Result {
	t.Helper()
	raw, _ := hex.DecodeString(strings.ReplaceAll(digits, " ", ""))
	r, err := outputOf(t, `{"type":"meter"}`).Meter(payloadAt(at, 3), raw)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

func TestMeter(t *testing.T) {
	const set = `@00:00:00 meter_105 "The meter reports code 105 with the state 1." `
	for _, c := range []struct{ bytes, want, news string }{
		{"02", "", ""},
		{"02 83 19281a 01 83 1a6955b900 190708 83 0c 00 19012c", "@00:00:00 meter meter.10266_1=12; @00:30:00 meter meter.10266_1=0; @01:00:00 meter meter.10266_1=300", "12 0 300"},
		{"02 83 19281a 01 82 831a6955b900190708810c 831a6955d5201907088107", "@00:00:00 meter meter.10266_1=12; @02:00:00 meter meter.10266_1=7", "12 | 7"},
		{"02 83 19281a 01 82 831a6955b900190708810c 831a6955b900190708820c07", "@00:00:00 meter meter.10266_1=12; @00:30:00 meter meter.10266_1=7", "12 7"},
		{"02 83 19281b 00 83 1a6955b900 190708 81 820102", "@00:00:00 meter meter.10267_0=1 meter.10267_0_1=2", "1 2"},
		{"02 83 1869 02 82 831a6955b900011864 831a6955b93c0002",
			set + `{"state":1,"values":[100]}; @00:01:00 meter_105 "The meter reports code 105 with the state 0." {"state":0,"values":[2]}`, "1 0 meter_105:CLEARED"},
		{"02 84 1869 01 1a6955b900 01", set + `{"state":1,"values":[]}`, "1 meter_105:ACTIVE"},
		{"02 83 1869 03 81 831a6955b900011864", set + `{"state":1,"values":[100]}`, "1"},
	} {
		var s State
		r := meterResult(t, noon, c.bytes)
		if got, news, again := show(r), advance(t, &s, r), advance(t, &s, r); got != c.want || news != c.news || again != "" {
			t.Errorf("%s:\n got %s (%s, again %q)\nwant %s (%s)", c.bytes, got, news, again, c.want, c.news)
		}
	}
}

func TestHistoryOfAMeterIsOnlyStored(t *testing.T) {
	p := payloadAt(noon, 0)
	p.Path = lwm2m.NewPath(10266, 1, 6009)
	r, err := new(Output).Meter(p, []byte("\x02\x83\x19\x28\x1a\x01\x83\x1a\x69\x55\xb9\x00\x01\x81\x0c"))
	if err != nil || len(r.Measurements) != 1 || advance(t, new(State), r) != "" || r.intervals != (span{}) {
		t.Errorf("%+v, %v", r, err)
	}
}

// twoHours is a payload with the intervals that end at an hour of the day, and at the next.
func twoHours(t *testing.T, now time.Time, hour int) *Result {
	return meterResult(t, now, fmt.Sprintf("02 83 19281a 01 83 1a%x 190e10 82 01 02", binary.BigEndian.AppendUint32(nil, uint32(1767225600+hour*3600))))
}

func TestRefill(t *testing.T) {
	var s State
	for i, c := range []struct {
		day, hour int
		want      string
	}{
		{0, 0, ""}, {0, 2, ""}, {0, 6, "/10266/1/6005 03:00"}, {0, 6, ""}, {0, 4, ""},
		{0, 10, ""}, {1, 12, "/10266/1/6005 07:00"}, // the second gap of a day waits
		{1, 16, ""}, {1, 14, ""}, {3, 18, ""}, // one that the meter fills by itself is forgotten
	} {
		now, got := noon.AddDate(0, 0, c.day), ""
		s.Refill(now, twoHours(t, now, c.hour), func(p lwm2m.Path, since time.Time) bool {
			got = p.String() + since.UTC().Format(" 15:04")
			return true
		})
		if restart(t, &s); got != c.want {
			t.Errorf("step %d: %q, want %q", i, got, c.want)
		}
	}
}

func TestGoldenRecords(t *testing.T) {
	var s State
	r := twoHours(t, noon, 0)
	s.Advance(noon, r)
	s.Refill(noon, r, nil)
	k := Kept{Tenant: "a", Device: 7, Payload: r.Payload, Receipt: []byte{1}, Bytes: []byte{2, 3}}
	for want, got := range map[string][]byte{
		"0101" + "03281a0001178d" + "a09cae950d000000" + "0474616e6b0731303236365f31056d65746572056d657465720731303236365f3100" +
			"03281a0001178d" + "808095eb83e6ba863180808cea86e7cc863100000000" + "00003ad222d00000" + "af63af4c8601a015" + "0204": s.Append(nil),
		"610001" + "0000000000000007" + "74616e6b00" + "00003ad222d00000": k.Key(),
		"01" + "03791800030000" + "80d8ee96ef66" + "0101" + "0203":        k.Append(nil),
	} {
		if hex.EncodeToString(got) != want {
			t.Errorf("%x, want %s", got, want)
		}
	}
	if read, err := ParseKept(k.Key(), k.Append(nil)); err != nil || !reflect.DeepEqual(read, k) {
		t.Errorf("%+v, %v", read, err)
	}
	for n, record := 0, s.Append(nil); n < len(record); n++ {
		if cut, _ := ParseState(record[:n]); len(cut.Fields) > 0 {
			t.Errorf("%d bytes have a field", n)
		}
	}
}
