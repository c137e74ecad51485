package devicetype

import (
	"encoding/hex"
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

func TestHeldAlarmRecord(t *testing.T) {
	var s Held
	a := MappedAlarm{Path: lwm2m.NewPath(3, 0, 9), Type: "low", Severity: "MINOR", Status: "ACTIVE", Text: "Low"}
	if !s.Add(&a) || s.Add(&a) {
		t.Error("only the first of two equal alarms changes the state")
	}
	const golden = "036c6f77" + "054d494e4f52" + "06414354495645" + "034c6f77" + "00" + "03000300000009" + "00" + "00"
	if got := hex.EncodeToString(s.Append(nil)); got != golden {
		t.Errorf("the record is %s", got)
	}
	a.Latest = Reading{a.Path, lwm2m.Integer(9), time.UnixMilli(5)}
	s.Add(&a)
	record := s.Append(nil)
	parse := func(b []byte) (Held, error) {
		f := wire.NewFields(b)
		held := ParseHeld(&f)
		return held, f.Err()
	}
	if parsed, err := parse(record); err != nil || len(parsed) != 1 || parsed[0].Latest.Value != a.Latest.Value || !parsed[0].Latest.At.Equal(a.Latest.At) {
		t.Errorf("%+v: %v", parsed, err)
	}
	for n := 1; n < len(record); n++ {
		if _, err := parse(record[:n]); err == nil {
			t.Errorf("the first %d bytes are accepted", n)
		}
	}
	if !s.Remove("low") || len(s.Append(nil)) != 0 {
		t.Errorf("%+v is left", s)
	}
}

func TestAHeldAlarmFollowsItsSeverity(t *testing.T) {
	var held Held
	held.Add(&MappedAlarm{Type: "low", Severity: "MINOR", Text: "Low"})
	if !held.Add(&MappedAlarm{Type: "low", Severity: "CRITICAL", Text: "Low"}) || len(held) != 1 || held[0].Severity != "CRITICAL" {
		t.Errorf("the held alarms are %+v", held)
	}
}
