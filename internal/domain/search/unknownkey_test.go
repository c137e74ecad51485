package search

import (
	"testing"
	"time"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/filter"
)

func TestColumnKeys(t *testing.T) {
	now := time.Unix(1e9, 0)
	d := Device{
		Name: "Pump 7", Endpoint: "ep", Serial: "A12", ID: 47, Signal: lwm2m.Integer(-110), OpenAlarms: 2,
		Next: now.Add(30 * time.Minute), Created: now.Add(-48 * time.Hour), Predecessors: Predecessors{{ID: 46, Endpoint: "old", Serial: "A11"}},
	}
	for typed, want := range map[string]bool{
		`name:"pump 7"`: true, "name:pump": false, "name:pump*": true, "name:ep": false, "serial:a12": true, "serial:A1": false,
		"id:1,47": true, "id:46": false, "serial:A11": false, "signal:<-100": true, "signal:-110dBm": true, "-signal<-100": false,
		"alarms:>1": true, "alarms:0": false, "next:<1h": true, "next:<10m": false, "new:<7d": true, "new:<1d": false,
	} {
		s, err := ParseStrict(typed)
		sent, _ := Parse(s.String())
		if err != nil || s.Match(&d, nil, now) != want || sent.Match(&d, nil, now) != want {
			t.Errorf("%s, sent as %s: %v, want the result %t", typed, s.String(), err, want)
		}
	}
	for _, text := range []string{"id:46", "serial:a11"} {
		s, err := ParseForMessages(text)
		if err != nil || !s.Match(&d, nil, now) {
			t.Errorf("the stored filter %s does not follow the replacement: %v", text, err)
		}
	}
	for _, text := range []string{"-signal:<-100", "-serial:A12"} {
		s, _ := Parse(text)
		if got := s.Judge(&Device{}, nil, now); got != filter.Maybe {
			t.Errorf("%s for a device that has reported nothing: %v", text, got)
		}
	}
}

func TestATermWithAnUnknownKeyIsNotedAndStaysAText(t *testing.T) {
	for typed, want := range map[string][2]int{
		"rssi:<-100": {1, 0}, "-signl:>5": {1, 0}, "region:north": {0, 1}, "-imei:35": {0, 1}, "CN=pump": {0, 1}, "id:ab12": {0, 1},
		"game:over": {0, 1}, "urn:imei:35": {}, "aa:bb:cc": {}, `"region:north"`: {}, "pump": {},
	} {
		s, _ := Parse(typed)
		if got := [2]int{len(s.Unknown), len(s.Doubtful)}; got != want || len(s.Words) != 1 || s.Words[0].Key != Free {
			t.Errorf("%s has %v unknown and doubtful terms, want %v; its terms are %v", typed, got, want, s.Words)
		}
	}
}
