package alarmrule

import (
	"encoding/hex"
	"reflect"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/internal/domain/metering"
)

const goldenState = "01016100000000000000010000000000000002030ce70001164401060402000000000000000640000000000000003ff00000000000000e0000123ff00000000000004000000000000000010004060a01000000"

func TestStateRecord(t *testing.T) {
	s := State{[]*track{{
		rule: "a", identity: 1, terms: 2, path: lwm2m.NewPath(3303, 1, 5700), star: 1, repeated: true,
		current: progress{at: 9, reading: 1, value: 2, hasValue: true, runs: [MaxLevels]run{1: {since: 3, count: 4, holds: true, back: 5}}},
		shown:   shown{severity: series.Warning, worst: series.Major, raised: 6, value: 2, limit: 1, shelved: 7},
	}}}
	record := s.Append(nil)
	if parsed, err := ParseState(record); hex.EncodeToString(record) != goldenState || err != nil || !reflect.DeepEqual(parsed, s) {
		t.Errorf("%x: %v", record, err)
	}
	for n := 2; n < len(record); n++ {
		if _, err := ParseState(record[:n]); err == nil {
			t.Errorf("the first %d bytes are taken", n)
		}
	}
}

// A counter whose last reading is a fall also remembers the reading before it.
const goldenSuspect = "010161" + "00000000000000000000000000000000" + "030ce700011644" + "00000000" + "00" +
	"12" + "0000000000000000" + "0000000000000000" + "02" + "03" + "01" + "10" + "10" + "4000000000000000" + "000000" + "00000000"

func TestSuspectFallRecord(t *testing.T) {
	p := progress{at: 9, memory: metering.CounterMemory{Levels: [metering.MaxLevels]metering.CounterReading{{At: 8, Total: 2}}, Suspects: 1, Trusted: 8, Rises: 3}}
	s := State{[]*track{{rule: "a", path: lwm2m.NewPath(3303, 1, 5700), current: p, timed: p}}}
	record := s.Append(nil)
	if parsed, err := ParseState(record); hex.EncodeToString(record) != goldenSuspect || err != nil || !reflect.DeepEqual(parsed, s) {
		t.Errorf("%x: %v", record, err)
	}
}

func FuzzState(f *testing.F) {
	golden, _ := hex.DecodeString(goldenState)
	f.Add(golden)
	f.Fuzz(func(t *testing.T, record []byte) {
		s, _ := ParseState(record)
		if again, err := ParseState(s.Append(nil)); err != nil || !reflect.DeepEqual(again, s) {
			t.Errorf("%x comes back otherwise: %v", record, err)
		}
	})
}
