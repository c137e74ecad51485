package endpoint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
)

const twoDays = 2 * 86400

// wrongClocks give the timestamp of a reading that is taken some seconds after the start of a test.
var wrongClocks = map[string]func(seconds int) int{
	"two days slow": func(seconds int) int { return seconds - twoDays },
	"an hour slow":  func(seconds int) int { return seconds - 3600 },
	"stopped":       func(int) int { return -twoDays },
}

// sendByClock lets a minute pass, and sends one value with the time of the clock. The server then forgets the endpoint.
func (r *reporter) sendByClock(clock func(int) int, value int) {
	r.advance(time.Minute)
	r.send(fmt.Sprintf("/40000/0/1=%d@%d", value, clock(int(r.now.Sub(r.start).Seconds()))))
	r.command("restart", "")
}

func TestAWrongClockHidesNoAlarm(t *testing.T) {
	for name, clock := range wrongClocks {
		t.Run(name, func(t *testing.T) {
			r := newRuled(t, `"path":"/40000/0/1","levels":[{"severity":"MAJOR","above":30,"for":"90s"}]`)
			r.define(`{"1":{` + heatSeries + `,` + hotAlarm + `}}`)
			for _, value := range []int{3, 4, 5} {
				r.sendByClock(clock, value)
			}
			r.answer("read /40000/0/1", "/40000/0/1=3")
			r.sendByClock(clock, 37)
			r.want("/40000/0/1", "37")
			r.want("alarms", "hot/40000/0/1*1")
			r.sendByClock(clock, 38)
			r.sendByClock(clock, 39)
			if open := r.stored("alarms"); len(open) != 2 {
				t.Errorf("the alarms of the mapping and of the rule should be open: %s", open)
			}
			r.send(fmt.Sprintf("/40000/0/1=2@%d", clock(0)-86400)) // this one really is late
			r.want("/40000/0/1", "39")
			r.sendByClock(clock, 4)
			r.sendByClock(clock, 5)
			r.sendByClock(clock, 6)
			r.want("alarms", "")
		})
	}
}

func TestASlowClockStillOrdersItsOwnReadings(t *testing.T) {
	r := newReporter(t, `{}`)
	clock := wrongClocks["two days slow"]
	r.send(fmt.Sprintf("/40000/0/2=2@%d", clock(0)))
	r.sendByClock(clock, 1) // this reveals the lag
	r.send(fmt.Sprintf("/40000/0/2=1@%d", clock(-60)))
	r.want("/40000/0/2", "2")
}

func TestAClockThatIsSetBackHidesNoAlarm(t *testing.T) {
	r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
	r.sendByClock(func(seconds int) int { return seconds }, 3)
	r.sendByClock(wrongClocks["an hour slow"], 38)
	r.want("/40000/0/1", "3")
	r.sendByClock(wrongClocks["an hour slow"], 39)
	r.want("alarms", "hot/40000/0/1*1")
}

func TestAnErasureKeepsTheNewReadingsOfAWrongClock(t *testing.T) {
	for name, clock := range wrongClocks {
		t.Run(name, func(t *testing.T) {
			r := newReporter(t, `{"1":{`+heatSeries+`}}`)
			for _, value := range []int{1, 2, 3} {
				r.sendByClock(clock, value)
			}
			r.advance(time.Second)
			r.handle(&Erase{Endpoint: testName, Until: r.now, Reply: failOnError(t)})
			r.handle(&FinishErasure{Done: storedCutoff(t, r.e, ""), Reply: failOnError(t)})
			r.sendByClock(clock, 21)
			r.sendByClock(clock, 22)
			r.send(fmt.Sprintf("/40000/0/1=7@%d", clock(0)-86400))
			got := strings.Join(r.stored("series"), " ")
			discarded := storedCutoff(t, r.e, "").Discarded
			if !strings.HasSuffix(got, "T=21 T=22") || strings.Contains(got, "T=7") || discarded != 1 {
				t.Errorf("stored %s, and discarded %d", got, discarded)
			}
			r.want("/40000/0/1", "22")
		})
	}
}

func TestNoClockIsStoredBeforeTheUpgradeIsFinalized(t *testing.T) {
	r := newReporter(t, `{}`)
	r.env.Level = func() format.Level { return format.Eighth }
	for value := range 3 {
		r.sendByClock(wrongClocks["two days slow"], value)
	}
	r.advance(10 * time.Second)
	r.answer("read /40000/0/1", "/40000/0/1=3")
	if version := r.e.at.Append(nil)[0]; version > contactVersion5 {
		t.Errorf("the contact record has version %d", version)
	}
}
