package endpoint

import (
	"strings"
	"testing"

	"dormouse/actors/history"
	"dormouse/codec/series"
)

func TestAnAlarmTakesAHigherSeverity(t *testing.T) {
	alarm := func(severity string) string {
		return `{"alarm":{"severity":"` + severity + `","type":"hot","status":"ACTIVE","text":"` + severity + `"}}`
	}
	for messages, want := range map[string]series.Severity{
		"/40000/0/1=1;/40000/0/2=1":              series.Critical,
		"/40000/0/1=1 /40000/0/2=1":              series.Critical,
		"/40000/0/2=1;/40000/0/1=1":              series.Critical,
		"/40000/0/1=1;/40000/0/1=2;/40000/0/3=1": series.Minor,
	} {
		r := newReporter(t, `{"1":`+alarm("MINOR")+`,"2":`+alarm("CRITICAL")+`,"3":`+alarm("WARNING")+`}`)
		for values := range strings.SplitSeq(messages, ";") {
			r.send(values)
		}
		place := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
		open, err := place.Alarms()
		if err != nil || len(open) != 1 {
			t.Fatal(messages, open, err)
		}
		if a := open[0]; a.Severity != want || a.Text != want.String() || int(a.Count) != strings.Count(messages, "=") {
			t.Errorf("%s: %s %q, %d times; want %s", messages, a.Severity, a.Text, a.Count, want)
		}
	}
}
