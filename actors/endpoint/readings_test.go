package endpoint

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// A clock gives the stamp of a reading in SenML, "" for none.
type clock func(now time.Time) string

func seconds(t time.Time) string { return strconv.FormatInt(t.Unix(), 10) }

func standsAt(year int) clock {
	return func(time.Time) string { return seconds(time.Date(year, 1, 6, 0, 0, 0, 0, time.UTC)) }
}

// clockedDevice is a kind of device for TestEachReadingIsStored.
type clockedDevice struct {
	name  string
	clock func(random *rand.Rand, start time.Time) clock
	pause [2]time.Duration // between readings
	// tells: each stamp tells its reading from the next, so a server can know one that is sent anew.
	tells bool
	// ordered: no stamp is before the one before it, so the newest reading can be told.
	ordered bool
}

func fixed(c clock) func(*rand.Rand, time.Time) clock {
	return func(*rand.Rand, time.Time) clock { return c }
}

func offBy(d time.Duration) func(*rand.Rand, time.Time) clock {
	return fixed(func(now time.Time) string { return seconds(now.Add(d)) })
}

var (
	quickly = [2]time.Duration{0, 700 * time.Millisecond}
	slowly  = [2]time.Duration{130 * time.Second, 5 * time.Minute}
)

var clocked = []clockedDevice{
	{"no clock", fixed(func(time.Time) string { return "" }), quickly, false, true},
	{"good", offBy(0), slowly, true, true},
	{"slow", offBy(-time.Hour), slowly, true, true},
	{"fine", fixed(func(now time.Time) string { return fmt.Sprintf("%d.%03d1", now.Unix(), now.Nanosecond()/1e6) }), quickly, true, true},
	{"fast", offBy(10 * time.Minute), quickly, false, true},
	{"whole seconds", offBy(0), quickly, false, true},
	{"whole minutes", fixed(func(now time.Time) string { return seconds(now.Truncate(time.Minute)) }), [2]time.Duration{0, 40 * time.Second}, false, true},
	{"float of four bytes", fixed(func(now time.Time) string { return seconds(time.Unix(now.Unix()&^127, 0)) }), [2]time.Duration{0, time.Minute}, false, true},
	{"stands in 1980", fixed(standsAt(1980)), slowly, false, true},
	{"stands in 2000", fixed(standsAt(2000)), slowly, false, true},
	{"stands at its build", fixed(standsAt(2021)), slowly, false, true},
	{"stands an hour ago", func(_ *rand.Rand, start time.Time) clock {
		return func(time.Time) string { return seconds(start.Add(-3599 * time.Second)) }
	}, slowly, false, true},
	{"milliseconds", fixed(func(now time.Time) string { return strconv.FormatInt(now.UnixMilli(), 10) }), quickly, false, true},
	{"uptime", func(_ *rand.Rand, start time.Time) clock {
		return func(now time.Time) string { return strconv.Itoa(1 + int(now.Sub(start).Seconds())) }
	}, quickly, false, true},
	{"uptime that begins anew", func(*rand.Rand, time.Time) clock {
		n := 0
		return func(time.Time) string { n++; return strconv.Itoa(1 + 50*(n%7)) }
	}, quickly, false, false},
	{"restarts in 2000", func(*rand.Rand, time.Time) clock {
		n := 0
		return func(time.Time) string { n++; return strconv.Itoa(946684800 + 10*(n%3)) }
	}, slowly, false, false},
	{"loses its time", func(random *rand.Rand, start time.Time) clock {
		lost := start.Add(time.Duration(random.IntN(30)) * time.Minute)
		return func(now time.Time) string {
			if now.After(lost) {
				return standsAt(2021)(now)
			}
			return seconds(now)
		}
	}, slowly, false, false},
	{"jumps", func(random *rand.Rand, _ time.Time) clock {
		// No stamp comes twice: a reading with the stamp and value of an earlier one is that one for any server.
		off, given := time.Duration(0), map[string]bool{}
		return func(now time.Time) string {
			if random.IntN(5) == 0 {
				off = time.Duration(random.IntN(7200)-3600) * time.Second
			}
			for given[seconds(now.Add(off))] {
				off += time.Second
			}
			given[seconds(now.Add(off))] = true
			return seconds(now.Add(off))
		}
	}, slowly, false, false},
}

// Each reading that a device took is stored. It is stored twice only if it was sent anew with a stamp that
// proves nothing. The last value and the alarm end on the newest reading.
func TestEachReadingIsStored(t *testing.T) {
	suite.Integration(t)
	for _, m := range clocked {
		t.Run(m.name, func(t *testing.T) {
			for range 8 {
				seed := seedtest.Next(t)
				if err := m.play(t, rand.New(rand.NewPCG(seed, 0))); err != nil {
					t.Fatalf("seed %d: %v", seed, err)
				}
			}
		})
	}
}

func (m clockedDevice) play(t *testing.T, random *rand.Rand) error {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`}}`)
	if random.IntN(2) == 0 {
		r.trustClock()
	}
	stamp, notifies, sequence := m.clock(random, r.now), random.IntN(2) == 0, 1
	var log, story []string
	var values []int
	resent := map[int]bool{}
	least, most := map[int]int{}, map[int]int{}
	take := func() {
		r.advance(m.pause[0] + time.Millisecond + time.Duration(random.Int64N(int64(m.pause[1]-m.pause[0]))))
		value := []int{20, 20, 20, 21, 40}[random.IntN(5)]
		record := `{"n":"/40000/0/1","v":` + strconv.Itoa(value)
		if at := stamp(r.now); at != "" {
			record += `,"t":` + at
		}
		log, values = append(log, record+"}"), append(values, value)
		least[value]++
		most[value]++
	}
	deliver := func(from int) {
		text := "CON POST mid=%d token=a2 path=dp ct=110 payload=[%s]"
		if notifies {
			sequence += random.IntN(2)
			text = "CON 2.05 mid=%d token=$obs observe=" + strconv.Itoa(sequence) + " ct=110 payload=[%s]"
		}
		r.mid++
		text = fmt.Sprintf(text, r.mid, strings.Join(log[from:], ","))
		story = append(story, seconds(r.now)+" "+text)
		for range 1 + random.IntN(2) { // the acknowledgement is lost
			r.advance(time.Millisecond)
			r.receive(r.peer, text)
		}
	}
	if notifies {
		take()
		r.command("submit", "observe /40000/0/1")
		r.message(`ACK 2.05 mid=$ token=$ observe=1 ct=110 payload=[%s]`, log[0])
	}
	for range 25 {
		sent := len(log)
		switch action := random.IntN(8); {
		case action == 0:
			r.command("restart", "")
			continue
		case action == 1 && sent > 0: // the end of its log anew, after CoAP has given up; perhaps with one more
			from := max(0, sent-1-random.IntN(4))
			r.advance(140 * time.Second)
			if from == sent-1 && (from == 0 || resent[from]) && m.tells { // the clock may stand
				most[values[from]]++
			}
			resent[from] = resent[from] || from == sent-1
			for _, value := range values[from:] {
				if !m.tells {
					most[value]++
				}
			}
			if random.IntN(2) == 0 {
				take()
			}
			deliver(from)
		default:
			for range 1 + random.IntN(2)*random.IntN(4) {
				take()
			}
			deliver(sent)
		}
		newest := values[len(values)-1]
		if last, hot := r.stored("/40000/0/1")[0], len(r.stored("alarms")) > 0; m.ordered && (last != strconv.Itoa(newest) || hot != (newest > 30)) {
			return fmt.Errorf("last value %s and alarm %v after\n%s", last, hot, strings.Join(story, "\n"))
		}
	}
	stored := r.stored("series")
	for value := range least {
		n := len(slices.DeleteFunc(slices.Clone(stored), func(s string) bool { return s != "T="+strconv.Itoa(value) }))
		if n < least[value] || n > most[value] {
			return fmt.Errorf("%d is stored %d times, want %d to %d, after\n%s", value, n, least[value], most[value], strings.Join(story, "\n"))
		}
	}
	return nil
}

// Without the setting, the time of an instance does not order its values. It still tells them apart.
func TestTimeOfInstanceTellsReadingsApart(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+doorEvent+`}}`)
	for _, step := range []struct {
		values string
		stored int
	}{
		{"/40000/0/1=20 /40000/0/5518=-900", 1},
		{"/40000/0/1=20 /40000/0/5518=-300", 2},
		{"/40000/0/1=20 /40000/0/5518=-300", 2},
		{"/40000/0/1=21 /40000/0/5518=-300", 3}, // the clock stands
		{"/40000/0/1=21 /40000/0/5518=-300", 4},
		{"/40000/0/1=20 /40000/0/5518=-300", 5},
		{"/40000/0/1=20 /40000/0/5518=-900", 5},
	} {
		r.send(step.values)
		r.command("restart", "")
		if series, events := r.stored("series"), r.stored("events"); len(series) != step.stored || len(events) != step.stored {
			t.Fatalf("after %s: %s and %d events, want %d", step.values, series, len(events), step.stored)
		}
	}
}

// Readings of one second keep their order, up to data out.
func TestThereAndBackInOneSecond(t *testing.T) {
	const there, back = "/40000/0/1=21@-10", "/40000/0/1=20@-10"
	for _, deviceTime := range []string{"true", "false"} {
		for _, sends := range [][]string{{back, there, back}, {back + " " + there + " " + back}} {
			r := newLoggedReporter(t, changelog.Values, `{"enableResourceLevelTimestamp":`+deviceTime+`}`)
			for _, values := range sends {
				r.send(values)
				r.wantLogged("SEND " + values)
			}
			r.want("series", "T=20 T=21 T=20")
			r.want("/40000/0/1", "20")
		}
	}
}

func TestStampProvesEachRepeatOfASend(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`}}`)
	r.send("/40000/0/1=19@-900")
	for range 4 {
		r.send("/40000/0/1=20@-301")
	}
	r.want("series", "T=19 T=20")
}

// A timestamp of the instance does not date the reading, so a further repetition may be a new reading.
func TestTimeOfInstanceProvesOneRepeatOfASend(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`}}`)
	r.send("/40000/0/1=19 /40000/0/5518=-900")
	for range 4 {
		r.send("/40000/0/1=20 /40000/0/5518=-301")
	}
	r.want("series", "T=19 T=20 T=20 T=20")
}

// The readings of a clock that stands still are dated by their arrival, so they follow a reading of a minute ago.
func TestStoppedClockIsRemembered(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`},"2":{"measurement":{"type":"heat","series":"heat.U"}}}`)
	r.send("/40000/0/2=1@-61")
	for _, value := range []string{"20", "20", "20", "21", "21"} {
		r.send("/40000/0/1=" + value + "@-301")
		r.command("restart", "")
	}
	r.want("series", "T=20 T=20 T=20 U=1 T=21 T=21")
}

func TestStampOutweighsObserveNumber(t *testing.T) {
	r := newLoggedReporter(t, changelog.Values, `{}`)
	r.command("submit", "observe /40000/0/1")
	r.notify(1, "/40000/0/1=19@-900")
	r.notify(5, "/40000/0/1=22@-100")
	r.notify(4, "/40000/0/1=60@-100")
	r.want("/40000/0/1", "22")
	r.wantLogged("OBSERVE_RESPONSE /40000/0/1=19@-900, NOTIFICATION /40000/0/1=22@-100")
	r.notify(3, "/40000/0/1=23@-50")
	r.want("/40000/0/1", "23")
}

func TestUptimeDoesNotOutdateALaterMessage(t *testing.T) {
	r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
	r.message(`CON POST mid=# token=a2 path=dp ct=110 payload=[{"n":"/40000/0/1","v":60,"t":120}]`)
	r.message(`CON POST mid=# token=a2 path=dp ct=110 payload=[{"n":"/40000/0/1","v":22,"t":5}]`)
	r.want("/40000/0/1", "22")
	r.want("alarms", "")
}

func TestNewestFirstInMilliseconds(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`}}`)
	r.receive(r.peer, `CON POST mid=900 token=a2 path=dp ct=110 payload=[{"bn":"/40000/0/1","bt":1798000000000,"v":22},{"v":21,"t":-1000},{"v":20,"t":-2000}]`)
	r.want("/40000/0/1", "22")
	r.want("series", "T=20 T=21 T=22")
}
