package endpoint

import (
	"fmt"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/suite"
)

// Format level 2 did not store which instances own the plain series names.
func TestSeriesNamesHoldAfterAnUpgrade(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`}}`)
	r.register(`</40000/1>`)
	for i, instance := range []int{1, 0, 0, 1} {
		r.send(fmt.Sprintf("/40000/%d/1=%d", instance, i))
		r.register(`</40000/0>,</40000/1>`)
		r.dropLearnedSections()
	}
	r.send("/40000/0/1=4")
	r.command("restart", "")
	r.define(`{"1":{"measurement":{"type":"heat","series":"heat.U"}}}`)
	r.register(`</40000/0>`)
	r.send("/40000/0/1=5 /40000/1/1=6")
	r.want("series", "T=0 T_0=1 T_0=2 T=3 T_0=4 U_0=5 U=6")
}

func TestSeriesOfAnEndedInstanceIsNotTakenOver(t *testing.T) {
	r := newReporter(t, `{"4":{`+heatSeries+`}}`)
	r.answer("read /40000/0/4", "/40000/0/4/0=1")
	r.answer("read /40000/0/4", "")
	r.command("restart", "")
	r.answer("read /40000/0/4", "/40000/0/4/1=2")
	r.want("series", "T=1 T_0_1=2")
	r.want("alarms", "")
}

func TestEqualValuesOfTwoInstancesAreTwo(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,`+doorEvent+`}}`)
	r.trustClock()
	r.send("/40000/0/1=1@-900 /40000/1/1=1@-900")
	for range 2 {
		r.send("/40000/0/1=31@-70")
		r.send("/40000/1/1=31@-70")
	}
	r.want("series", "T=1 T_1=1 T=31 T_1=31")
	r.want("events", "door/40000/0/1 door/40000/1/1 door/40000/0/1 door/40000/1/1")
	r.want("alarms", "hot/40000/0/1*2")
}

func TestAlarmIsOpenWhileAnyInstanceMatches(t *testing.T) {
	r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
	r.send("/40000/0/1=31 /40000/1/1=20")
	r.send("/40000/0/1=20 /40000/1/1=31")
	r.want("alarms", "hot/40000/0/1*2")
	r.message(`CON POST mid=# token=a1 path=rd/$loc payload=</40000/0>`)
	r.want("alarms", "")

	r.send("/40000/1/1=31")
	r.answer("read /40000/0", "/40000/0/1=20")
	r.want("alarms", "hot/40000/1/1*1")
	r.answer("read /40000", "/40000/0/1=20")
	r.want("alarms", "")

	r.send("/40000/0/1=31")
	r.define(`{}`)
	r.message(`CON POST mid=# token=a1 path=rd/$loc`)
	r.want("alarms", "")
}

func TestAlarmClearsWhenItsObjectGetsAVersionWithoutTheRule(t *testing.T) {
	for _, request := range []string{"path=rd/$loc", "path=rd query=ep=urn:dev:1&lt=60000&lwm2m=1.1"} {
		for version, want := range map[string]string{"1.0": "hot/40000/0/1*1", "2.0": ""} {
			r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
			r.send("/40000/0/1=31")
			r.message(`CON POST mid=# token=a1 %s payload=</40000>;ver=%s,</40000/0>`, request, version)
			r.want("alarms", want)
		}
	}
}

func TestAlarmClearsWhenItsListShrinks(t *testing.T) {
	for name, c := range map[string]struct {
		then func(*reporter)
		open bool
	}{
		"read":                  {func(r *reporter) { r.answer("read /3/0/11", "/3/0/11/0=0") }, false},
		"read, empty":           {func(r *reporter) { r.answer("read /3/0/11", "") }, false},
		"left out of a read":    {func(r *reporter) { r.answer("read /3/0", "/3/0/9=50") }, false},
		"composite read":        {func(r *reporter) { r.answer("cread /3/0/9 /3/0/11", "/3/0/9=50 /3/0/11/0=0") }, false},
		"notification":          {func(r *reporter) { r.notify(2, "/3/0/9=50 /3/0/10=7 /3/0/11/0=0") }, false},
		"send":                  {func(r *reporter) { r.send("/3/0/11/0=0") }, false},
		"history":               {func(r *reporter) { r.send("/3/0/11/0=1@5 /3/0/11/2=4@5 /3/0/11/0=0@6") }, false},
		"an old list after it":  {func(r *reporter) { r.send("/3/0/11/0=0@9"); r.send("/3/0/11/0=1@5 /3/0/11/1=4@5") }, false},
		"an old list":           {func(r *reporter) { r.send("/3/0/11/0=0@-60") }, true},
		"read of one instance":  {func(r *reporter) { r.answer("read /3/0/11/0", "/3/0/11/0=1") }, true},
		"send of the second":    {func(r *reporter) { r.send("/3/0/11/1=4") }, true},
		"only what has changed": {func(r *reporter) { r.notify(2, "/3/0/9=49") }, true},
	} {
		t.Run(name, func(t *testing.T) {
			r := newReporter(t, `{}`)
			r.command("submit", "observe /3/0")
			r.notify(1, "/3/0/9=50 /3/0/10=7 /3/0/11/0=1 /3/0/11/1=4")
			r.advance(10 * time.Second)
			c.then(r)
			if open, second := r.stored("alarms"), r.stored("/3/0/11/1")[0]; len(open) > 0 != c.open || second != "" != c.open {
				t.Errorf("open alarms %q, the second error %q", open, second)
			}
		})
	}
}

func TestSendOfOneInstanceLeavesTheOthers(t *testing.T) {
	r := newReporter(t, `{"4":{`+hotAlarm+`}}`)
	r.send("/40000/0/4/0=20 /40000/0/4/1=31")
	r.send("/40000/0/4/0=21")
	r.want("alarms", "hot/40000/0/4/1*1")
}

func TestOldValueChangesNothingCurrent(t *testing.T) {
	for name, old := range map[string]func(*reporter){
		"SenML":               func(r *reporter) { r.send("/40000/0/1=20@-90") },
		"timestamp":           func(r *reporter) { r.send("/40000/0/1=20 /40000/0/5518=-90") },
		"stored notification": func(r *reporter) { r.notify(4, "/40000/0/1=20@-90") },
		"overtaken":           func(r *reporter) { r.notify(2, "/40000/0/1=20@-90"); r.notify(2, "/40000/0/1=20@-90") },
		"overtaken, untimed":  func(r *reporter) { r.notify(2, "/40000/0/1=21"); r.send("/40000/0/1=20@-90") },
		"read":                func(r *reporter) { r.answer("read /40000/0", "/40000/0/1=20 /40000/0/5518=-90") },
	} {
		t.Run(name, func(t *testing.T) {
			r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`}}`)
			r.trustClock()
			r.command("submit", "observe /40000/0")
			r.notify(1, "/40000/0/1=10@-120")
			r.notify(3, "/40000/0/1=31 /40000/0/5518=-60")
			r.command("restart", "")
			old(r)
			series := "T=10 T=20 T=31"
			if name == "overtaken, untimed" {
				series += " T=21" // the history gets it with its arrival time
			}
			r.want("series", series)
			r.want("/40000/0/1", "31")
			r.want("alarms", "hot/40000/0/1*1")
		})
	}
}

func TestRuleAndLastValueAgreeOnTheNewestOfAMessage(t *testing.T) {
	suite.Integration(t)
	times := []string{"", "@-500", "@-400", "@5", "@3600", "@200000", "@-900000000"} // the last two are not trusted
	for _, before := range times {
		for _, hot := range times {
			for _, cold := range times {
				for _, message := range []string{"/40000/0/1=90%[1]s /40000/0/1=10%[2]s", "/40000/0/1=10%[2]s /40000/0/1=90%[1]s"} {
					r := newReporter(t, `{"1":{`+hotAlarm+`}}`)
					r.send("/40000/0/1=90" + before)
					r.advance(time.Second)
					r.send(fmt.Sprintf(message, hot, cold))
					last, alarms := r.stored("/40000/0/1")[0], r.stored("alarms")
					if (last == "90") != (len(alarms) == 1) || cold == "" && hot != "" && last != "10" {
						t.Errorf("%q after 90%s: the last value is %s, with the alarms %q", fmt.Sprintf(message, hot, cold), before, last, alarms)
					}
				}
			}
		}
	}
}

func TestOldValueDoesNotUndoAnotherResource(t *testing.T) {
	const alarm = `"alarm":{"severity":"MAJOR","type":"smoke","text":"S","status":`
	r := newReporter(t, `{"1":{`+alarm+`"ACTIVE"}},"2":{`+alarm+`"CLEARED"}}}`)
	r.send("/40000/0/1=1@-60")
	r.send("/40000/0/2=1@-90")
	r.want("alarms", "smoke/40000/0/1*1")
	r.send("/40000/0/2=1@-30")
	r.send("/40000/0/1=1@-40")
	r.want("alarms", "")
}

func TestPositionStaysWithoutANewFix(t *testing.T) {
	r := newReporter(t, `{}`)
	r.trustClock()
	for _, values := range []string{
		"/6/0/0=54.32 /6/0/1=10.12 /6/0/5=-60",
		"/6/0/0=50 /6/0/1=9 /6/0/5=-90", // old: an event
		"/6/0/0=51@-80", "/6/0/0=0", "/6/0/1=0", "/6/0/0=0 /6/0/1=0 /6/0/5=0", "/6/0/0=52",
	} {
		r.send(values)
	}
	r.want("events", "c8y_LocationUpdate c8y_LocationUpdate")
	r.want("fragments", `{"enableResourceLevelTimestamp":true,"c8y_Position":{"lat":54.32,"lng":10.12}}`)
}

func TestUnchangedNeighboursAreNoNews(t *testing.T) {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true},"2":{`+doorEvent+`,"autoObserve":true},"3":{"event":{"type":"unmarked","text":"U"}}}`)
	notify := func(sequence, heat, door, unmarked int) {
		r.notify(sequence, fmt.Sprintf("/40000/0/1=%d /40000/0/2=%d /40000/0/3=%d /40000/0/99=%d", heat, door, unmarked, sequence))
	}
	notify(1, 31, 0, 0)
	notify(2, 32, 0, 0)
	r.command("restart", "")
	notify(3, 32, 1, 0)
	notify(4, 32, 1, 1)
	r.notify(5, "/40000/0/2=1") // alone: it has happened again
	r.want("series", "T=31 T=32 T=32 T=32")
	r.want("events", "door/40000/0/2 door/40000/0/2 unmarked/40000/0/3 door/40000/0/2")
	r.want("alarms", "hot/40000/0/1*2")
}

func TestAlarmsOfUndefinedResources(t *testing.T) {
	r := newReporter(t, `{}`)
	r.send("/40000/0/5601=1") // the registry knows it
	r.answer("read /40000/0", "/40000/0/98=1")
	r.want("alarms", "")
	r.send("/40000/0/99=1")
	r.want("alarms", "c8y_LWM2MNoMappingFound_/40000/0/99/40000/0/99*1")

	// An earlier release has raised one that has no cause any more.
	known := lwm2m.NewPath(40000, 0, 5601)
	r.handle(&Record{Reply: func(error) {}, Do: func(now time.Time, rec *history.Recorder, b *wire.Batch) error {
		r.e.reg().Mapped.Problems = append(r.e.reg().Mapped.Problems, devicetype.Problem{Path: known})
		r.e.saveRegistration = true
		_, _, err := rec.Raise(now, false, &series.Alarm{Report: series.Report{Type: devicetype.NoMappingFound + known.String()}, Status: series.Active}, b)
		return err
	}})
	if open := r.stored("alarms"); len(open) != 2 {
		t.Fatalf("open alarms: %q", open)
	}
	r.define(`{}`)
	r.message(`CON POST mid=# token=a1 path=rd/$loc`)
	r.want("alarms", "c8y_LWM2MNoMappingFound_/40000/0/99/40000/0/99*1")
}

func TestUnitHoldsForAllPartsOfABacklog(t *testing.T) {
	r := newReporter(t, `{"1":{"measurement":{"type":"heat","series":"heat.T","unitFromDevice":true}}}`)
	nodes := []lwm2m.Node{{Path: lwm2m.NewPath(40000, 0, 5701), Value: lwm2m.String("K")}}
	for i := range maxPart + 1 {
		nodes = append(nodes, lwm2m.Node{Path: lwm2m.NewPath(40000, 0, 1), Value: lwm2m.Float(1), At: lwm2m.Stamp(-i-1) * lwm2m.Stamp(time.Second)})
	}
	r.e.addBacklog(r.now, nodes, origin{})
	r.message(`CON POST mid=# token=a1 path=rd/$loc`)
	r.advance(time.Second)
	p := history.Place{State: r.store, Shard: r.shard.ID, Device: r.e.id.Object()}
	if shapes, err := p.Shapes(); err != nil || len(shapes) != 1 || shapes[0].Series[0].Unit != "K" || len(r.stored("series")) != maxPart+1 {
		t.Errorf("%d measurements of the shapes %v: %v", len(r.stored("series")), shapes, err)
	}
}
