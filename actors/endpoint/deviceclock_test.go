package endpoint

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
)

const twoDays = 2 * 86400

// wrongClocks give the timestamp of a reading that is taken some seconds after the start of a test.
var wrongClocks = map[string]func(seconds int) int{
	"two days slow":              func(seconds int) int { return seconds - twoDays },
	"slow, with a varying delay": func(seconds int) int { return seconds - 3*3600 - seconds%13 },
	"stopped":                    func(int) int { return -twoDays },
}

func rightClock(seconds int) int { return seconds }

// sendByClock lets some time pass, and sends one value with the time of the clock. The server then forgets the endpoint.
func (r *reporter) sendByClock(pause time.Duration, clock func(int) int, value int) {
	r.advance(pause)
	r.send(fmt.Sprintf("/40000/0/1=%d@%d", value, clock(r.seconds())))
	r.command("restart", "")
}

func (r *reporter) seconds() int { return int(r.now.Sub(r.start).Seconds()) }

func (r *reporter) storedValue() LastValue {
	raw, _, _ := r.store.Get(r.shard.ID, wire.ClassValue, wire.ValueKey(r.e.id, lwm2m.NewPath(40000, 0, 1)), nil)
	v, err := ParseLastValue(raw)
	if err != nil {
		r.t.Fatal(err)
	}
	return v
}

// wantState checks the last value, whether it makes rules blind, and the number of open alarms.
func (r *reporter) wantState(value string, isDisputed bool, alarms int) {
	r.t.Helper()
	v := r.storedValue()
	open := r.stored("alarms")
	if v.Value.String() != value || v.IsDisputed() != isDisputed || len(open) != alarms {
		r.t.Errorf("value %s, disputed %t, alarms %s; want %s, %t and %d alarms", v.Value, v.IsDisputed(), open, value, isDisputed, alarms)
	}
}

func (r *reporter) eraseUntil(until time.Time) {
	r.handle(&Erase{Endpoint: testName, Until: until, Reply: failOnError(r.t)})
	r.handle(&FinishErasure{Done: storedCutoff(r.t, r.e, ""), Reply: failOnError(r.t)})
}

// newFreezer returns a device for which a mapping and a rule raise alarms above 30. The rule waits for the given time.
func newFreezer(t *testing.T, wait string) *ruled {
	r := newRuled(t, `"path":"/40000/0/1","levels":[{"severity":"MAJOR","above":30,"for":"`+wait+`"}]`)
	r.define(`{"1":{` + heatSeries + `,` + hotAlarm + `}}`)
	return r
}

func TestAWrongClockIsShownAtOnceAndBelievedAfterAnHour(t *testing.T) {
	for name, clock := range wrongClocks {
		for _, isRead := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ", after a Read: ", isRead), func(t *testing.T) {
				r := newFreezer(t, "0s")
				r.sendByClock(time.Minute, rightClock, 3)
				if isRead {
					r.answer("read /40000/0/1", "/40000/0/1=3")
				}
				for range 4 {
					r.sendByClock(16*time.Minute, clock, 39)
					r.wantState("3", true, 0)
				}
				r.sendByClock(16*time.Minute, clock, 39)
				r.wantState("39", false, 2)
				r.sendByClock(16*time.Minute, clock, 4)
				r.wantState("4", false, 0)
			})
		}
	}
}

func TestAClockThatIsSetForwardDoesNotCompleteTheWaitOfARule(t *testing.T) {
	r := newFreezer(t, "30m")
	r.sendByClock(time.Minute, wrongClocks["two days slow"], 39)
	for range 2 {
		r.sendByClock(16*time.Minute, rightClock, 39)
		r.wantState("39", false, 1) // only the mapping's alarm
	}
	r.sendByClock(16*time.Minute, rightClock, 39)
	r.wantState("39", false, 2)
}

func TestALateUploadNeitherClearsNorRaisesAnAlarm(t *testing.T) {
	for name, c := range map[string]struct {
		pause, step, messages int    // the seconds between two arrivals and between two timestamps
		between               string // a resource that the device keeps reporting with the right time
	}{
		"at its own pace":         {5, 5, 4, ""},
		"one reading each minute": {60, 60, 50, ""},
		"a little faster":         {45, 60, 3, ""},
		"one timestamp":           {2, 0, 4, ""},
		"catching up for hours":   {600, 900, 20, ""},
		"newest first for hours":  {600, -600, 20, ""},
		"two messages":            {7200, 7200, 2, ""},
		"beside current readings": {600, 600, 20, "/40000/0/2"},
	} {
		for current, alarms := range map[int]int{3: 0, 39: 2} {
			t.Run(fmt.Sprint(name, ", at ", current), func(t *testing.T) {
				r := newFreezer(t, "0s")
				r.sendByClock(time.Minute, rightClock, current)
				for i := range c.messages {
					if c.between != "" {
						r.send(fmt.Sprintf("%s=1@%d", c.between, r.seconds()))
					}
					r.sendByClock(time.Duration(c.pause)*time.Second, func(int) int { return i*c.step - twoDays }, 42-current+i%2)
					r.wantState(fmt.Sprint(current), true, alarms)
				}
				r.sendByClock(time.Minute, rightClock, current)
				r.wantState(fmt.Sprint(current), false, alarms)
			})
		}
	}
}

func TestLateBatchesClearNoAlarm(t *testing.T) {
	r := newFreezer(t, "0s")
	r.sendByClock(time.Minute, rightClock, 39)
	for i := range 4 {
		r.advance(5 * time.Second)
		r.send(fmt.Sprintf("/40000/0/1=3@%d /40000/0/1=3@%d", 5*i-7200, 5*i-7199))
		r.wantState("39", true, 2)
	}
}

func TestABufferThatFollowsAReadDisputesNothing(t *testing.T) {
	r := newFreezer(t, "0s")
	r.answer("read /40000/0/1", "/40000/0/1=3")
	r.send("/40000/0/1=4@-1800 /40000/0/1=5@-900")
	r.wantState("3", false, 0)
}

func TestASlowClockDoesNotShortenTheWaitOfARule(t *testing.T) {
	clock := wrongClocks["two days slow"]
	for _, wasRight := range []bool{false, true} {
		r := newFreezer(t, "1h")
		if wasRight {
			r.sendByClock(time.Minute, rightClock, 38)
			for range 2 {
				r.sendByClock(31*time.Minute, clock, 39)
			}
			r.advance(31 * time.Minute)
		}
		for _, pause := range []time.Duration{4 * time.Second, 4 * time.Second, 4 * time.Second, 59 * time.Minute} {
			r.sendByClock(pause, clock, 39)
			r.wantState("39", false, 1)
		}
		r.sendByClock(2*time.Minute, clock, 39)
		r.wantState("39", false, 2)
	}
}

func TestAStoppedClockDoesNotShortenTheWaitOfARule(t *testing.T) {
	r := newFreezer(t, "1h")
	for value := range 4 {
		r.sendByClock(4*time.Second, wrongClocks["stopped"], 36+value)
	}
	r.wantState("39", false, 1)
	if v := r.storedValue(); !v.HasStoppedClock() {
		t.Error("nothing shows that the rule cannot measure the time")
	}
}

func TestALateUploadBringsNoErasedReadingBack(t *testing.T) {
	for name, clock := range wrongClocks { // a buffer looks the same as each of them
		for _, pause := range []time.Duration{5 * time.Second, 20 * time.Minute} {
			t.Run(fmt.Sprint(name, ", every ", pause), func(t *testing.T) {
				r := newFreezer(t, "0s")
				r.sendByClock(pause, clock, 10)
				r.advance(time.Second)
				r.eraseUntil(r.now)
				r.sendByClock(2*time.Second, rightClock, 3)
				for range 6 {
					r.sendByClock(pause, clock, 39)
				}
				if got := r.stored("series"); slices.Contains(got, "T=39") || storedCutoff(t, r.e, "").Discarded != 6 {
					t.Errorf("stored %s", got)
				}
				r.wantState("3", true, 1) // the alarm about the discarded readings
			})
		}
	}
}

func TestAnErasureDiscardsNoNewReadingSilently(t *testing.T) {
	for name, clock := range wrongClocks {
		r := newReporter(t, `{"1":{`+heatSeries+`}}`)
		r.advance(time.Second)
		r.eraseUntil(r.now)
		r.advance(time.Minute)
		r.send(fmt.Sprintf("/40000/0/1=7@-600 /40000/0/1=8@%d", r.seconds()))
		if alarms := r.stored("alarms"); len(alarms) != 0 {
			t.Errorf("a log that reaches beyond the cut-off has raised %s", alarms)
		}
		for value := range 5 {
			r.sendByClock(time.Minute, clock, value)
		}
		alarms := openAlarms(r.e, new(Effects))
		if len(alarms) != 1 || alarms[0].Type != ReadingsDiscardedAlarm || alarms[0].Count != 1 || !strings.Contains(alarms[0].Text, "Set the clock") {
			t.Errorf("%s: the alarms are %s", name, r.stored("alarms"))
		}
		if got := fmt.Sprint(r.stored("series")); got != "[T=8]" {
			t.Errorf("%s: stored %s", name, got)
		}
	}
}

func TestAnErasureDiscardsNoDecodedReadingSilently(t *testing.T) {
	for _, isService := range []bool{false, true} {
		m := newScriptedMeter(t)
		m.now = m.now.Add(time.Second)
		m.handle(&Erase{Endpoint: m.e.name(), Until: m.now, Reply: m.expectNoError})
		for _, c := range []struct {
			age    time.Duration
			alarms int
		}{{0, 0}, {time.Hour, 1}} {
			m.now = m.now.Add(time.Minute)
			at := m.now.Add(-c.age)
			if isService {
				answer := &decoder.Answer{Measurements: make([]decoder.Measurement, 1)}
				answer.Measurements[0].Time = at
				m.handle(checkAnswer{answer})
			} else {
				m.send(m.pack(1, m.now, time.Second))
				m.decodeOldest([]int64{at.UnixMilli()}, 1)
			}
			if alarms := openAlarms(m.e, new(Effects)); len(alarms) != c.alarms {
				t.Errorf("a reading of the age %v has left %d alarms", c.age, len(alarms))
			}
		}
	}
}

// checkAnswer is an event that checks the response of a decoder service against the cut-off.
type checkAnswer struct{ *decoder.Answer }

func (ev checkAnswer) handle(e *Endpoint, now time.Time, fx *Effects) {
	reportDiscardedAnswer(e, now, ev.Answer, fx)
}

func (checkAnswer) refuse(error) {}

func TestMaxGapKeepsACorrectedClockFromEndingTheWaitOfARule(t *testing.T) {
	r := newRuled(t, `"path":"/40000/0/1","maxGap":"30m","levels":[{"severity":"MAJOR","above":30,"for":"1h"}]`)
	r.define(`{"1":{` + heatSeries + `}}`)
	r.sendByClock(time.Minute, wrongClocks["two days slow"], 39)
	for range 3 {
		r.sendByClock(25*time.Minute, rightClock, 39)
		r.wantState("39", false, 0)
	}
	r.sendByClock(25*time.Minute, rightClock, 39)
	r.wantState("39", false, 1)
}

func TestAnErasureKeepsTheNewReadingsOfAStoppedClock(t *testing.T) {
	clock := wrongClocks["stopped"]
	for _, ago := range []time.Duration{0, 24 * time.Hour} {
		r := newReporter(t, `{"1":{`+heatSeries+`}}`)
		for _, value := range []int{1, 2, 3} {
			r.sendByClock(time.Minute, clock, value)
		}
		r.advance(time.Second)
		r.eraseUntil(r.now.Add(-ago))
		r.command("restart", "")
		for _, value := range []int{21, 21, 22} {
			r.sendByClock(time.Minute, clock, value)
		}
		r.send(fmt.Sprintf("/40000/0/1=7@%d", clock(0)-86400))
		got := strings.Join(r.stored("series"), " ")
		discarded := storedCutoff(t, r.e, "").Discarded
		if !strings.HasSuffix(got, "T=21 T=21 T=22") || strings.Contains(got, "T=7") || discarded != 1 {
			t.Errorf("stored %s, and discarded %d", got, discarded)
		}
		r.want("/40000/0/1", "22")
	}
}

func TestNoClockIsStoredBeforeTheUpgradeIsFinalized(t *testing.T) {
	r := newReporter(t, `{}`)
	r.env.Level = func() format.Level { return format.Eighth }
	for value := range 3 {
		r.sendByClock(time.Minute, wrongClocks["stopped"], value)
	}
	r.eraseUntil(r.now)
	r.advance(10 * time.Second)
	r.answer("read /40000/0/1", "/40000/0/1=3")
	r.sendByClock(2*time.Minute, wrongClocks["two days slow"], 4)
	r.wantState("3", false, 1) // the alarm about the discarded reading
	if version := r.e.at.Append(nil)[0]; version > contactVersion5 {
		t.Errorf("the contact record has version %d", version)
	}
}

func TestAnErasureRecognizesAStoppedClockAfterAValueWithoutATimestamp(t *testing.T) {
	for _, c := range []struct {
		clock  string
		values []int
		isKept bool
	}{
		{"stopped", []int{4, 5, 6}, true},
		{"stopped", []int{4, 5, 4}, true},
		{"stopped", []int{4, 5}, false},
		{"stopped", []int{4, 4, 4, 4}, false}, // one reading that is sent again says nothing about the clock
		{"two days slow", []int{4, 5, 6}, false},
	} {
		for _, ago := range []time.Duration{0, 24 * time.Hour} {
			r := newReporter(t, `{"1":{`+heatSeries+`}}`)
			r.answer("read /40000/0/1", "/40000/0/1=3")
			for _, value := range c.values {
				r.sendByClock(time.Second, wrongClocks[c.clock], value)
			}
			r.advance(time.Second)
			r.eraseUntil(r.now.Add(-ago))
			r.sendByClock(time.Second, wrongClocks[c.clock], 21)
			r.sendByClock(time.Second, wrongClocks[c.clock], 22)
			got := strings.Join(r.stored("series"), " ")
			if strings.HasSuffix(got, "T=21 T=22") != c.isKept {
				t.Errorf("%+v, erased until %v ago: stored %s", c, ago, got)
			}
		}
	}
}
