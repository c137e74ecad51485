package endpoint

import (
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/actors/campaign"
	"dormouse/actors/changelog"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/reading"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// Each case has steps with ";" between them. "→" says what the alarms are then, and "posts" how often data out has heard.
func TestAlarmRules(t *testing.T) {
	const path = `"path":"/40000/0/1",`
	major := func(level string) string { return `"levels":[{"severity":"MAJOR",` + level + `}]` }
	const levels = `"hysteresis":2,"levels":[{"severity":"WARNING","above":30},{"severity":"CRITICAL","above":40}]`
	a, b := path+levels, path+major(`"above":8,"for":"2h"`)
	thrice, change, silence := path+major(`"above":8,"times":3`), path+`"measure":"change",`, `"measure":"silence",`
	yard := `"measure":"distance","hysteresis":50,"area":{"lat":54,"lng":10,"radius":500},` + major(`"above":0`)
	leak := change + `"counter":true,` + major(`"above":0,"for":"2h"`)
	burst := change + `"counter":true,` + major(`"above":10`)
	outside := func(metres float64) string { return fmt.Sprintf("/6/0/0=%.9f /6/0/1=10", 54+(500+metres)/111195.08) }
	for _, c := range []struct{ name, rule, steps string }{
		{"hysteresis", a, "30 → none; 31 → WARNING=31@0; 29 → WARNING=29@0; 28 → WARNING@0-0"},
		{"graver and milder", a, "31; 41 → CRITICAL=41@0; 39 → CRITICAL=39@0; 38 → WARNING=38@0; 20 → CRITICAL@0-0; posts 4"},
		{"acknowledged", a, "31; ACKNOWLEDGED; 35 → WARNING=35@0(ack); 41 → CRITICAL=41@0"},
		{"cleared by hand", a, "31; CLEARED; sweep; 29 → by-hand; at 1; 31 → by-hand WARNING=31@1"},
		{"within one message", a, "31@0 20@1 → WARNING@0-1; 31@0 20@1 → WARNING@0-1"},
		{"clearAfter", a + `,"clearAfter":"1h"`, "31@0; 20@1; 29@2; 20@3 → WARNING=20@0; 20@4 → WARNING@0-4"},
		{"shelved", a, "31; shelve 1; 41 → WARNING=41@0(ack); at 1; sweep → CRITICAL=41@0; posts 3"},
		{"a shelf raises nothing, and clears", a, "31; shelve 1; 20; 41 → WARNING@0-0; at 1; sweep → WARNING@0-0 CRITICAL=41@0"},
		{"shuffled, twice", b, "9@2 9@0 9@1; 9@2 9@0 9@1 → MAJOR=9@2; posts 1"},
		{"a break", b, "9@0; 8@1; 9@2; 9@3 → none"},
		{"a restart", b, "9@0; restart; 9@2 → MAJOR=9@2"},
		{"only readings prove", b, "9@0; at 3; sweep → none"},
		{"hold", b + `,"hold":true`, "9@0; restart; at 1.9 → none; at 2 → MAJOR=9@2"},
		{"hold in an upload", b + `,"hold":true,"clearAfter":"1h"`, "9@0 5@3 → MAJOR=5@2; at 4 → MAJOR@2-4"},
		{"too late", b, "9@0; 9@2; 5@1 → MAJOR=9@2"},
		{"an upload after a Read", b, "at 3; read 9 → none; 9@0 9@1 → MAJOR=9@3"},
		{"an upload within an open alarm", b, "at 3; 9; at 5; 9 → MAJOR=9@5; 5@0; 9@4 → MAJOR=9@5; posts 1"},
		{"an upload refutes", b, "at 3; 9; at 4; 9; 5@3.5; at 5; 9 → none; at 6.1; 9 → MAJOR=9@6.1"},
		{"an upload has an alarm of its own", a, "at 3; read 20; 31@0 20@1 → WARNING@0-1; 31@0 20@1 → WARNING@0-1"},
		{"an upload repeats no alarm", a, "31@0; at 2; 20; 29; 31@1 → WARNING@0-2"},
		{"times", thrice, "9@0; 9@0; 9@1 → none; 9@2 → MAJOR=9@2"},
		{"a clock that stands still", thrice, "9@0; 9@0; 9@0; 9@0 → MAJOR=9@0"},
		{"a new value at an equal time", a, "31@0; 20@0; 31@0 → WARNING@0-0 WARNING=31@0"},
		{"a clock that was never set", b, "9@-300000; at 1; 9@-290000 → none; at 2.1; 9@-300000 → MAJOR=9@2.1"},
		{"change", change + major(`"below":-5`), "50@0; 42@2 → none; 36@3 → MAJOR=-6@3"},
		{"a leak", change + major(`"above":0,"for":"3h"`), "1@0 2@1 2@2 3@3 4@4 5@5 → MAJOR=1@5"},
		{"a fall is a change", change + major(`"above":0`), "5@0 7@1; 0@2 → MAJOR@1-2"},
		{"a counter drops to 0 once", leak, "50@0 52@1 54@2; 0@3 → MAJOR=2@2; restart; sweep; 58@4 → MAJOR=2@2; 58@5 → MAJOR@2-5; posts 2"},
		{"a counter is reset", leak, "50@0 52@1 54@2; 0@3; 3@4 → MAJOR=3@2; posts 1"},
		{"a counter stands still after a reset", leak, "50@0 52@1 54@2; 0@3; 0@4; 0@5 → MAJOR=2@2; 0@6 → MAJOR@2-6"},
		{"a counter drops to 0 twice", leak, "50@0 52@1 54@2; 0@3; 0@4; restart; 60@5 → MAJOR=2@2; posts 1"},
		{"glitches are no bursts", burst, "50@0 10@1 0@2 56@3 4294967295@4 60@5 0@6 1@7; restart; 66@8 68@9 → none; 90@10 → MAJOR=22@10"},
		{"a rule starts during a glitch", "", "50@0 0@1; rule " + burst + "; 54@2; 56@3 → none; 70@4 → MAJOR=14@4"},
		{"a burst from the first 0", burst, "0@0; 500@1 → none; restart; 501@2 → MAJOR=500@2; 502@3 → MAJOR@2-3"},
		{"a large burst that stops", burst, "2@0 2@1; 5002@2 → none; 5002@3 → MAJOR=5000@3; 5002@4 → MAJOR@3-4"},
		{"a large burst that goes on", burst, "0@0 0@1 5000@2 9000@3 → MAJOR=4000@3"},
		{"a burst after a glitch", burst, "2@0 0@1 6002@2 6003@3 → MAJOR=3000@3"},
		{"a burst is a reading of its own", change + `"counter":true,` + major(`"above":10,"times":2`), "0@0 5000@1 9000@2 → MAJOR=4000@2"},
		{"a burst reopens an alarm", burst, "0@0 0@1 20@2; CLEARED; 90020@3 90021@4 → by-hand MAJOR=90000@4"},
		{"single spikes", burst, "0@0 500@1 0@2 1@3 5000@4 2@5 3@6 → none"},
		{"a repeated invalid value", burst, "2@0 4294967295@1 4294967295@2 4294967295@3 4294967295@4 3@5 4@6 → none"},
		{"a rule starts at a true 0", "", "0@0; rule " + burst + "; 0@1 0@2 0@3; 5000@4; 5000@5 → MAJOR=5000@5"},
		{"a rule starts at a repeated glitch", "", "0@0; rule " + burst + "; 0@1; 50008@2; 50010@3 → none"},
		{"a glitch when the clock is set", burst, "50000@-50000 50002@-49999; 0@0; 50006@1; 50008@2 → none"},
		{"a counter rolls over", leak + `,"rollover":1000`, "990@0 994@1 998@2; 3@3 → MAJOR=5@2"},
		{"a fall does not break a run", leak, "50@0 52@1; 0@2 → none; 56@3 → MAJOR=2@3"},
		{"a fall reopens nothing", leak, "50@0 52@1 54@2; CLEARED; 0@3 → by-hand"},
		{"a rule changes during a fall", leak, "50@0 52@1 54@2; 0@3; rule " + change + `"counter":true,` + major(`"above":1`) + " → MAJOR=2@2; 58@4 → MAJOR=2@2"},
		{"a fall is no burst", change + `"counter":true,` + major(`"above":10`), "50@0 52@1 0@2 56@3 → none; 70@4 → MAJOR=14@4"},
		{"a rough fix raises nothing", yard, outside(200) + " /6/0/3=3000 → none; sweep → none; " + outside(200) + " /6/0/3=150 → MAJOR=200@0"},
		{"a rough fix clears nothing", yard, outside(200) + "; " + outside(-400) + " /6/0/3=3000 → MAJOR=200@0; sweep; " + outside(-400) + " /6/0/3=5 → MAJOR@0-0"},
		{"a changed rule and a rough fix", yard, outside(200) + "; " + outside(-400) + " /6/0/3=3000; rule " + strings.Replace(yard, `"above":0`, `"above":1`, 1) + " → MAJOR=200@0"},
		{"an old radius does not count", yard, outside(200) + " /6/0/3=3000; at 1; " + outside(210) + " → MAJOR=210@1"},
		{"a new rule and a rough fix", "", outside(200) + " /6/0/3=3000; rule " + yard + " → none"},
		{"decimals", change + major(`"above":0.1`), "20@0 20.1@1 20.2@2 → none"},
		{"an area", yard, outside(10) + " → MAJOR=10@0; /6/0/0=0 /6/0/1=0; sweep → MAJOR=10@0; " + outside(-20) + " → MAJOR=-20@0; " + outside(-60) + " → MAJOR@0-0"},
		{"silence", silence + major(`"times":3`), "object {\"awakeTimeRegistrationParameter\":1000}; at 1; update; at 2; update; at 3; update; at 4; update; down 5 6; at 7.9; sweep → none; at 8.1; sweep → MAJOR@8; restart; update → MAJOR@8-8.1"},
		{"silence of a value", silence + path + major(`"for":"1h"`), "at 1.1; sweep → MAJOR@1; at 2; update → MAJOR@1; 5 → MAJOR@1-2; at 3.1; sweep → MAJOR@1-2 MAJOR@3"},
		{"a flood", silence + major(`"for":"1h"`), "flood; at 2; sweep; flood ends; at 2.9; sweep → none; at 3; sweep → MAJOR@3; flood; sweep → MAJOR@3"},
		{"a longer silence", silence + major(`"for":"1h"`), "at 2; sweep; rule " + silence + major(`"for":"3h"`) + " → MAJOR@1-2"},
		{"instances", `"path":"/40000/*/1",` + levels, "31 /40000/1/1=41 → _0WARNING=31@0 _1CRITICAL=41@0; register </40000/0>; sweep → _1CRITICAL@0-0 _0WARNING=31@0"},
		{"an own limit", path + major(`"above":{"field":"limits.warm","default":8}`), `7 → none; object {"limits":{"warm":5}} → MAJOR=7@0; object {"limits":{"warm":"12"}}; 9 → MAJOR@0-0`},
		{"scope", a + `,"filter":"type:fridge"`, `31 → none; object {"type":"fridge"} → WARNING=31@0; object {"type":"oven"} → WARNING@0-0`},
		{"a new rule", "", "31; at 1; rule " + a + " → WARNING=31@0; at 2; rule → WARNING@0-2"},
		{"a new rule counts from the last value", "", "9@0; rule " + b + "; 9@2 → MAJOR=9@2"},
		{"a changed rule", a, "31; rule " + b + " → WARNING=31@0; at 2.1; 31 → MAJOR=31@0; rule " + path + major(`"above":31`) + " → MAJOR@0-2.1"},
		{"a milder level reopens", a, "41; CLEARED; 39 → by-hand WARNING=39@0"},
		{"no run leads across a calm value", b, "9@0; at 5; 5; 9; 9@1 → none; at 7.1; 9 → MAJOR=9@7.1"},
		{"nor does an alarm", b, "9@0 9@2; at 5; read 5; read 9; 9@3 → MAJOR@2-5"},
		{"asking again is no reading", thrice, "9; survey 9; 9 → none; at 1; survey 9 → MAJOR=9@1"},
		{"the shelf of a former device", a, "shelved-before; 31 → WARNING=31@0"},
		{"a peak in a late upload", a, "20@0; at 5; read 35; 20@1 41@2 20@3 → WARNING=35@5; 20 → CRITICAL@5-5; posts 4"},
		{"a clock that is set", b, "9@-50000; 9@0 → none; 9@2 → MAJOR=9@2"},
		{"hold on a shelf", b + `,"hold":true`, "9@0; shelve 3; at 3; sweep → MAJOR=9@2"},
		{"coordinates one by one", yard, "/6/0/0=54; /6/0/1=10.007; /6/0/0=54.004; sweep; restart; /6/0/1=10; at 1 → none; /6/0/0=54.01 → none; at 1.01 → MAJOR=612@1"},
		{"another text keeps the run", b, "9@0; 9@1; rule " + b + `,"text":"x"; 9@2 → MAJOR=9@2`},
		{"a missing value clears nothing", a, `object {"c8y_GenericUI_retainOldValuesIfError":false}; 31; refuse; sweep → WARNING=31@0`},
		{"maintenance", a, `object {"c8y_RequiredAvailability":{"responseInterval":-1}}; 31 → none; object {"c8y_RequiredAvailability":null} → WARNING=31@0`},
		{"leaving", a, "31; at 1; leave → WARNING@0-1"},
		{"posted once", a, strings.Repeat("31; 32; ", 50) + "33 → WARNING=33@0; posts 1"},
	} {
		t.Run(c.name, func(t *testing.T) {
			r := newRuled(t, c.rule)
			for i, step := range strings.Split(c.steps, "; ") {
				step, want, checks := strings.Cut(step, " → ")
				if posts, counts := strings.CutPrefix(step, "posts "); !counts {
					r.play(step)
				} else if posts != strconv.Itoa(r.posts) {
					t.Errorf("%d posts, want %s", r.posts, posts)
				}
				if got := r.shown(); checks && got != want {
					t.Fatalf("step %d, %s: %s, want %s", i+1, step, got, want)
				}
			}
			if r.play("rule"); r.store.Count(wire.ClassRuleState) != 0 || r.e.at.Rules || r.e.at.RulesSilence || strings.Contains(r.shown(), "=") {
				t.Errorf("a removed rule leaves state, or the alarms %s", r.shown())
			}
		})
	}
}

func TestTimedReadingsGiveTheSameAlarmsHoweverTheyCome(t *testing.T) {
	suite.Integration(t)
	random, raised := seedtest.Rand(t), 0
	for range 60 {
		rule := fmt.Sprintf(`"path":"/40000/*/1","measure":%s,"hold":%v,"hysteresis":%d,"clearAfter":"%dm","levels":[`+
			`{"severity":"MINOR","above":4,"for":"%dm"},{"severity":"MAJOR","above":7,"below":1,"times":%d}]`,
			[]string{`"value"`, `"change"`, `"change","counter":true`}[random.IntN(3)], random.IntN(3) == 0, random.IntN(3), 25*random.IntN(3), 25*random.IntN(3), 1+random.IntN(3))
		var readings []string
		var values []alarmrule.Value
		preview := newRuled(t, rule)
		for i := range 40 {
			if p, v, hour := lwm2m.NewPath(40000, uint16(random.IntN(2)), 1), random.Int64N(10), fmt.Sprint(float64(i+1)/4); random.IntN(4) > 0 {
				readings = append(readings, fmt.Sprintf("%s=%d@%s", p, v, hour))
				values = append(values, alarmrule.Value{Path: p, Value: lwm2m.Integer(v), Time: reading.Time{Arrival: preview.hour(hour).UnixNano()}})
			}
		}
		shuffled := slices.Clone(readings)
		random.Shuffle(len(shuffled), reflect.Swapper(shuffled))
		all, half := strings.Join(shuffled, " "), strings.Join(readings[:len(readings)/2], " ")
		var eachTwice []string
		for _, one := range readings {
			eachTwice = append(eachTwice, one, one)
		}
		describe := func(list []alarmrule.Fragment) (texts []string) {
			for _, f := range list {
				texts = append(texts, fmt.Sprint(f.Path, f.Worst, f.Raised.UnixMilli(), f.Cleared.UnixMilli()))
			}
			return slices.Sorted(slices.Values(texts))
		}
		want := describe(preview.rule.Replay(judgedDevice{e: preview.e, fx: new(Effects)}, values, preview.hour("14")))
		raised += len(want)
		for way, steps := range map[string][]string{
			"one by one": readings, "each twice": eachTwice, "shuffled": {all}, "twice": {all, all}, "overlapping": {half, all},
			"with restarts": strings.Split(strings.Join(readings, ";restart;"), ";"),
		} {
			if way == "overlapping" && preview.rule.Hold {
				continue // the timer takes the value to last while the device keeps the next ones back
			}
			r := newRuled(t, rule)
			for _, step := range append(slices.Clone(steps), "at 14") {
				r.play(step)
			}
			if _, got := r.alarms(); !slices.Equal(describe(got), want) {
				t.Fatalf("%s\n%s\n%s: %s\nthe preview: %s", rule, readings, way, describe(got), want)
			}
		}
	}
	if raised < 60 {
		t.Errorf("only %d alarms were compared", raised)
	}
}

func TestCalmRulesCostASendNothing(t *testing.T) {
	cost := func(members string) (store string, allocations float64) {
		s := newSleeper(t, measured)
		if members != "" {
			rules := alarmrule.NewSet(parseRule(t, members+`,"levels":[{"severity":"MAJOR","above":30,"for":"1h"}]`, s.now))
			s.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return rules }
		}
		send := s.sender(lwm2m.Node{Path: temperaturePath, Value: lwm2m.Float(21.5)})
		send()
		send()
		s.store.reads = 0
		allocations = testing.AllocsPerRun(50, send)
		return fmt.Sprintf("%d reads, %d writes", s.store.reads, s.fx.Batch.Len()), allocations
	}
	want, usual := cost("")
	for members, matches := range map[string]bool{
		`"path":"/3/0/9"`: false, `"path":"/3303/1/5700"`: false, `"path":"/3303/*/5700"`: true, `"path":"/3303/0/5700","filter":"group:a fw:1"`: true,
	} {
		if got, allocations := cost(members); got != want || !matches && allocations != usual {
			t.Errorf("%s: %s and %v allocations; without a rule %s and %v", members, got, allocations, want, usual)
		}
	}
}

func TestBacklogIsJudgedOnce(t *testing.T) {
	m := newMeter(t, measured)
	rules := alarmrule.NewSet(parseRule(t, `"path":"/3303/0/5700","observe":false,"levels":[{"severity":"MAJOR","above":0}]`, m.now))
	m.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return rules }
	m.e.shard.Log.Want("", changelog.Alarms)
	pack := m.pack(3000, m.now.Add(-time.Hour), time.Minute)
	for range 2 {
		if m.send(pack); len(m.logged) != 3000 {
			t.Fatalf("%d changes of alarms for 3000 readings that raise and clear in turn", len(m.logged))
		}
	}
}

func TestRefusedObservationOfARuleRaisesNoAlarm(t *testing.T) {
	r := newRuled(t, "")
	r.rule = parseRule(t, `"path":"/3/0/9","levels":[{"severity":"MAJOR","below":20}]`, r.start)
	for r.sweep(); r.e.task != nil; {
		r.message(`ACK 4.04 mid=$ token=$`)
	}
	if r.want("alarms", ""); len(r.asked) == 0 || r.e.reg().LacksPlanned(markedResources(r.e, r.now, nil)) {
		t.Errorf("after %d requests, each sweep would load the device again", len(r.asked))
	}
}

func TestWatchOfACampaignSeesRules(t *testing.T) {
	const low, silent = `"path":"/1/0/5","levels":[{"severity":"MAJOR","below":5}]`, `"measure":"silence","levels":[{"severity":"MAJOR","for":"1m"}]`
	for _, want := range []struct {
		rule, values string
		fails        bool
	}{
		{low, "/1/0/5=1@100 /1/0/5=9@110", true},
		{low, "/1/0/5=1@-100 /1/0/5=9@110", false}, // before the change
		{silent + `,"path":"/1/0/5"`, "", true},
		{silent, "", false},
	} {
		c := watchedProfile(t, false, "")
		rules := alarmrule.NewSet(parseRule(t, `"observe":false,`+want.rule, c.now))
		c.env.AlarmRules = func(time.Time, string) *alarmrule.Set { return rules }
		if c.wait(3 * time.Minute); want.values != "" {
			c.send(want.values)
		}
		c.handle(&ReviewRules{FloodsKnown: c.now, Reply: c.reply})
		if want.fails {
			c.is(campaign.Failed, campaign.Told, campaign.Alarm, "The MAJOR alarm dormouse_Rule_r was raised after the change.")
		} else {
			c.is(campaign.Succeeded, campaign.Told, "", "")
		}
	}
}

func TestRulesCountOnAfterAClockThatWasAhead(t *testing.T) {
	const ahead = 730 * 24 * time.Hour
	for _, rule := range []string{
		`"path":"/40000/0/1","hold":true,"levels":[{"severity":"MAJOR","above":8,"for":"2h"}]`,
		`"path":"/40000/0/1","measure":"silence","flood":0,"levels":[{"severity":"MAJOR","for":"2h"}]`,
		`"measure":"silence","flood":0,"levels":[{"severity":"MAJOR","for":"2h"}]`,
	} {
		r := newRuled(t, rule)
		r.now = r.start.Add(ahead)
		r.shard.Served.Outages = Outages{{r.start, r.now}}
		if r.play("9"); r.e.at.Values != 1 || !r.e.at.LastContact.Equal(r.now) {
			t.Fatal("the value was not accepted")
		}
		r.now = r.start
		r.handle(&ClockCorrected{From: r.start.Add(ahead - time.Minute), Ahead: ahead, Reply: func(error) {}})
		for want, step := range []string{"at 1.9", "at 2.1"} {
			r.play(step)
			if r.sweep(); strings.Count(r.shown(), "MAJOR") != want {
				t.Errorf("%s, %s: the alarms are %s", rule, step, r.shown())
			}
		}
	}
}
