package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

func TestReadingCountsOnceWithEitherTime(t *testing.T) {
	const a, b, c = "/40000/0/1=1@-300 ", "/40000/0/1=2@-200 ", "/40000/0/1=3@-100 "
	for _, sends := range [][]string{{a, a + b, a + b + c}, {a + b + c, c, a}, {a, b, c, a + b + c}, {a + b, b + c, b}} {
		r := newReporter(t, `{"1":{`+heatSeries+`}}`)
		for _, values := range sends {
			r.send(values)
			r.command("restart", "")
		}
		if got := r.stored("series"); len(got) != 3 {
			t.Errorf("%s gives %s", strings.Join(sends, "| "), got)
		}
	}
}

func TestEventCountsOnceWhenItComesAgainInAHistory(t *testing.T) {
	r := newReporter(t, `{"1":{`+doorEvent+`}}`)
	r.send("/40000/0/1=1@-300")
	r.send("/40000/0/1=1@-300 /40000/0/1=0@-200")
	r.want("events", "door/40000/0/1 door/40000/0/1")
}

func TestEventsOfOneTimeAreToldApart(t *testing.T) {
	for _, hasCauses := range []bool{false, true} {
		r := newReporter(t, `{"1":{`+doorEvent+`},"2":{`+doorEvent+`}}`)
		r.register(`</40000/0>`)
		r.trustClock()
		send := func(values string, want int) {
			t.Helper()
			r.send(values)
			if !hasCauses {
				r.dropEventCauses()
			}
			r.command("restart", "")
			if got := len(r.stored("events")); got != want {
				t.Errorf("causes %t: %d events after %s, want %d", hasCauses, got, values, want)
			}
		}
		send("/40000/0/1=1@-100", 1)
		send("/40000/0/1=0@-100", 2)
		send("/40000/0/1=0@-100", 3) // the timestamp has had two values, so it does not prove a repeat
		send("/40000/0/2=1@-100", 4)
		send("/40000/0/1=1@-50", 5)
		send("/40000/0/1=1@-100 /40000/0/1=0@-100 /40000/0/2=1@-100 /40000/0/1=1@-50", 5)
		if hasCauses {
			send("/40000/0/1=2@-100", 6)
		}
	}
}

func TestRepeatChangesNothing(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`}}`)
	r.trustClock()
	r.send("/40000/0/1=10@-900")
	r.send("/40000/0/1=90@-100")
	r.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, rec *history.Recorder, b *wire.Batch) error {
		_, err := rec.Change("hot", func(a *series.Alarm) { a.Status = series.Cleared }, b)
		return err
	}})
	r.send("/40000/0/1=90@-100")
	r.want("alarms", "")
	r.send("/40000/0/1=20@-50")
	r.command("restart", "")
	r.send("/40000/0/1=90@-100")
	r.want("/40000/0/1", "20")
	r.want("alarms", "")
	r.send("/40000/0/1=91@-50")
	r.want("series", "T=10 T=90 T=20 T=91")
	r.want("alarms", "hot/40000/0/1*1")
}

func TestNewestOfSeveralListsCounts(t *testing.T) {
	for values, want := range map[string]string{
		"/40000/0/4/0=1@-500 /40000/0/4/1=40@-500 /40000/0/4/0=0@-100": "",
		"/40000/0/4/1=40@-500 /40000/0/4/0=0@-100":                     "40", // each has its own time
		"/40000/0/4/0=1@-500 /40000/0/4/1=40@-300 /40000/0/4/0=0@-100": "40",
	} {
		r := newReporter(t, `{"4":{`+hotAlarm+`}}`)
		r.command("submit", "observe /40000/0/4")
		r.notify(1, "/40000/0/4/0=0@-900")
		r.notify(2, values)
		if r.want("/40000/0/4/1", want); len(r.stored("alarms")) > 0 != (want != "") {
			t.Errorf("%s: alarms %q", values, r.stored("alarms"))
		}
	}
}

func TestOldFixIsBetterThanNoPosition(t *testing.T) {
	r := newReporter(t, `{}`)
	r.trustClock()
	r.send("/6/0/0=0 /6/0/1=0 /6/0/5=-10")
	r.send("/6/0/0=50 /6/0/1=5 /6/0/5=-500")
	r.send("/6/0/0=40 /6/0/1=4 /6/0/5=-600")
	r.want("fragments", `{"enableResourceLevelTimestamp":true,"c8y_Position":{"lat":50,"lng":5}}`)
}
