package history

import (
	"maps"
	"testing"
	"time"
)

func sent(value uint32) Event { return Event{Kind: ValueSent, Device: 1, Value: value} }

// reported are values of device 1 that were each sent once and acknowledged.
func reported(values ...uint32) (events []Event) {
	for _, value := range values {
		events = append(events, sent(value), Event{Kind: ValueAcknowledged, Device: 1, Value: value})
	}
	return events
}

func delivered(id string, value uint32) Event {
	return Event{Kind: Delivered, Device: 1, Value: value, Text: id, ID: uint64(value)}
}

func ofDevice(device uint32, e Event) Event { e.Device = device; return e }

func TestDeliveries(t *testing.T) {
	a1, b2, c3 := delivered("a", 1), delivered("b", 2), delivered("c", 3)
	for name, tt := range map[string]struct {
		events []Event
		broken map[Rule]int
	}{
		"all well":                        {append(reported(1, 2, 3), a1, b2, c3), nil},
		"delivered before the answer":     {[]Event{sent(1), a1, reported(1)[1]}, nil},
		"duplicates in any order":         {append(reported(1, 2, 3), a1, b2, a1, c3, b2, a1), nil},
		"devices overtake each other":     {append(reported(1, 2), ofDevice(2, sent(3)), ofDevice(2, c3), a1, b2), nil},
		"no answer, and not delivered":    {append(reported(2), sent(1), b2), nil},
		"no answer, and committed late":   {append(reported(2), sent(1), b2, delivered("c", 1)), nil},
		"a repetition is committed late":  {append(reported(1, 2), sent(1), a1, b2, delivered("c", 1)), nil},
		"answers to Observe are no fault": {append(reported(1), a1, delivered("b", 0), delivered("c", 0)), nil},

		"one is lost":                     {append(reported(1, 2, 3), a1, c3), map[Rule]int{Undelivered: 1}},
		"all are lost":                    {reported(1, 2, 3), map[Rule]int{Undelivered: 3}},
		"delivered as another device's":   {append(reported(1), ofDevice(2, a1)), map[Rule]int{Undelivered: 1, Invented: 1}},
		"overtaken":                       {append(reported(1, 2, 3), c3, a1, b2), map[Rule]int{Overtaken: 2}},
		"overtaken, and delivered again":  {append(reported(1, 2), b2, a1, b2), map[Rule]int{Overtaken: 1}},
		"overtaken with IDs that hide it": {append(reported(1, 2), delivered("a", 2), delivered("b", 1)), map[Rule]int{Overtaken: 1}},
		"overtaken, as only the IDs show": {[]Event{sent(1), sent(2), b2, a1}, map[Rule]int{Overtaken: 1}},
		"a second ID":                     {append(reported(1), a1, delivered("b", 1)), map[Rule]int{Renamed: 1}},
		"more IDs than repetitions":       {append(reported(1), sent(1), a1, delivered("b", 1), delivered("c", 1)), map[Rule]int{Renamed: 1}},
		"another body":                    {append(reported(1), a1, Event{Kind: Delivered, Device: 1, Value: 1, Text: "a", ID: 9}), map[Rule]int{Rewritten: 1}},
		"another value under the same ID": {append(reported(1, 2), a1, delivered("a", 2)), map[Rule]int{Rewritten: 1, Undelivered: 1}},
		"never sent":                      {[]Event{a1}, map[Rule]int{Invented: 1}},
		"a gap":                           {append(reported(1), a1, Event{Kind: GapDelivered}), map[Rule]int{Gap: 1}},
		"the target delays devices": {[]Event{
			{Kind: TargetAway, At: 10 * s}, {Kind: Silent, At: 14 * s, Since: 11 * s}, {Kind: Silent, At: 15 * s, Since: 12 * s},
		}, map[Rule]int{Slow: 2}},
	} {
		if v := Check(tt.events, Rules{}); !maps.Equal(v.Violations, tt.broken) {
			t.Errorf("%s: %v, want %v", name, v.Examples, tt.broken)
		}
	}
}

func TestFiguresOfDataOut(t *testing.T) {
	before := append(reported(1, 2, 3), sent(3), at(7*s, delivered("0-a", 1)), at(9*s, delivered("0-b", 2)), at(9*s, ofDevice(2, delivered("1-a", 0))))
	kill := []Event{{Kind: Killed, At: 10 * s}, at(11*s, ofDevice(2, delivered("1-b", 0)))}
	after := []Event{at(12*s, delivered("0-b", 2)), at(13*s, delivered("0-c", 3)), at(20*s, delivered("0-d", 3))}
	counts := DataOut{Acknowledged: 3, Messages: 6, Duplicates: 1, Resent: 1}
	for name, tt := range map[string]struct {
		events            []Event
		kills             int
		repeated, stalled time.Duration
	}{
		"a kill":                    {join(before, kill, after), 1, s, 3 * s},
		"stalled until a new fault": {join(before, kill, []Event{{Kind: Ready, At: 11500 * time.Millisecond}, {Kind: Stopped, At: 12 * s}}, after), 1, 0, 1500 * time.Millisecond},
		"the target is away":        {join(before, []Event{{Kind: TargetAway, At: 9 * s}}, kill, after), 0, 0, 0},
		"the target is just back":   {join(before, []Event{{Kind: TargetAway, At: 9 * s}, {Kind: TargetBack, At: 9 * s}}, kill, after), 0, 0, 0},
	} {
		want := counts
		want.Kills, want.Repeated, want.Stalled = tt.kills, tt.repeated, tt.stalled
		if v := Check(tt.events, Rules{}); !v.OK() || v.Figures.DataOut != want {
			t.Errorf("%s: %+v, want %+v; %v", name, v.Figures.DataOut, want, v.Examples)
		}
	}
}
