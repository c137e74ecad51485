package devices

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/ui/web/words"
)

func TestValueCells(t *testing.T) {
	clock := words.Clock{Zone: time.FixedZone("", 3600)}
	for value, want := range map[string]string{
		`{"type":"Float","value":-51.21843,"unit":"lat"}`:                                      "−51.21843 °N",
		`{"type":"Float","value":1.23456,"unit":"Cel"}`:                                        "1.235 °C",
		`{"type":"Time","value":"2023-11-14T23:13:20Z"}`:                                       "15 Nov 2023, 00:13",
		`{"type":"Boolean","value":true}`:                                                      "Yes",
		`{"type":"String","value":"007"}`:                                                      "007",
		`{"type":"Integer","unit":"mV","instances":[{"id":0,"value":900},{"id":1,"value":5}]}`: "900, 5 mV",
		`{"type":"Integer","cut":true,"instances":[{"id":0,"value":1},{"id":3,"value":5}]}`:    "0: 1, 3: 5, …",
	} {
		var v api.FoundValue
		err := json.Unmarshal([]byte(value), &v)
		if got := strings.ReplaceAll(newValueCell(&v, clock).Text, "\u00a0", " "); err != nil || got != want {
			t.Errorf("%s: %q, %v", value, got, err)
		}
	}
}

func TestAlarmsCell(t *testing.T) {
	for want, alarms := range map[string]map[string]int{"4 with 1 critical": {"critical": 1, "minor": 3}, "2 major": {"major": 2}, "0 ": nil} {
		if cell := newAlarmsCell(&api.FoundDevice{Alarms: alarms}); cell.Text+" "+cell.Note != want {
			t.Errorf("%+v, want %q", cell, want)
		}
	}
}
