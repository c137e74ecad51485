package endpoint

import (
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/desired"
	"dormouse/actors/history"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/profile"
)

func failOnError(t *testing.T) func(error) {
	return func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
}

func storedCutoff(t *testing.T, e *Endpoint, tenant string) *history.StoredCutoff {
	c, err := history.ReadCutoff(e.shard.Env.State, e.shard.ID, tenant, e.id.Object())
	failOnError(t)(err)
	return &history.StoredCutoff{Cutoff: c, Tenant: tenant, Device: e.id.Object()}
}

func countValuesBefore(t *testing.T, e *Endpoint, until time.Time) (n int) {
	failOnError(t)(EachValueBefore(e.shard.Env.State, e.shard.ID, e.id, until, func(lwm2m.Path, *LastValue) { n++ }))
	return n
}

func TestAnErasedDeviceReturnsWithoutItsPast(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true}}`, "lwm2m=1.1")
	c.shard.Log.Want("", ^changelog.Kinds(0))
	c.sequence = 40
	c.play("notify 40000/0/1; wait 5s")
	done := failOnError(t)
	saved := save(t, c.e, c.e.id)
	until := c.now
	c.handle(&Move{Tenant: "north", Reply: done})
	c.play("wait 1s")
	if countValuesBefore(t, c.e, until) == 0 {
		t.Fatal("the device has no value to erase")
	}
	ahead := history.MisdatedSpan{Until: until.UnixMilli()}
	ahead.From = until.UnixMilli()
	ahead.To = until.Add(time.Hour).UnixMilli()
	c.handle(&RememberMisdated{Tenant: "north", Endpoint: c.e.reg().Name, Spans: history.Misdated{ahead}, Reply: done})
	c.handle(&Erase{Tenant: "north", Endpoint: c.e.reg().Name, Until: until, Reply: done})
	c.handle(&FinishErasure{Done: storedCutoff(t, c.e, "north"), Reply: done})
	if countValuesBefore(t, c.e, until) != 0 || storedCutoff(t, c.e, "north").IsUnfinished {
		t.Error("a value has stayed, or the erasure is unfinished")
	}
	c.handle(&Remove{Reply: func(_ []string, err error) { done(err) }})
	c.handle(&Recover{Device: saved, Reply: func(_ []string, err error) { done(err) }})
	c.handle(&FinishRecovery{Reply: done})
	if !storedCutoff(t, c.e, "").Misdated.Covers(ahead.From) {
		t.Error("the former tenant has not inherited the misdated span")
	}
	returned := save(t, c.e, c.e.id)
	if len(saved.lifecycle) == 0 || len(returned.lifecycle) != 0 || storedCutoff(t, c.e, "").Until.UnixMilli() != until.UnixMilli() {
		t.Errorf("%d of %d events have returned, with %+v", len(returned.lifecycle), len(saved.lifecycle), storedCutoff(t, c.e, ""))
	}
}

func TestAReportedPositionReturnsUnlessItWasErased(t *testing.T) {
	for name, c := range map[string]struct {
		entered     string        // the position that a user enters after the device has reported its own
		erasedAfter time.Duration // the cut-off, counted from the report
		returns     bool
	}{
		"erased":                     {"", time.Second, false},
		"reported after the cut-off": {"", -time.Second, true},
		"entered by a user":          {`{"c8y_Position":{"lat":1,"lng":2}}`, time.Second, true},
	} {
		r := newReporter(t, `{}`)
		done := failOnError(t)
		r.send("/6/0/0=54.32 /6/0/1=10.12")
		until := r.now.Add(c.erasedAfter)
		if c.entered != "" {
			r.setFragments(c.entered)
		}
		saved := save(t, r.e, r.e.id)
		r.advance(time.Minute)
		r.handle(&Erase{Endpoint: r.e.reg().Name, Until: until, Reply: done})
		r.handle(&Remove{Reply: func(_ []string, err error) { done(err) }})
		r.handle(&Recover{Device: saved, Reply: func(_ []string, err error) { done(err) }})
		if !saved.registration.Settings.has(positionFragment) || r.e.reg().Settings.has(positionFragment) != c.returns {
			t.Errorf("%s: the fragments %s return as %s", name, saved.registration.Settings.Fragments, r.e.reg().Settings.Fragments)
		}
	}
}

func TestAnErasureReachesTheCopiesOfValuesThatReturn(t *testing.T) {
	r := newReporter(t, `{}`)
	done := failOnError(t)
	battery := lwm2m.NewPath(3, 0, 9)
	saved := save(t, r.e, r.e.id)
	saved.profile = &desired.Kept{Profile: "p", Revision: 1, Settings: []desired.Setting{{
		Wanted: profile.Values{{Path: battery, Value: lwm2m.Integer(1)}}, Seen: profile.Values{{Path: battery, Value: lwm2m.Integer(2)}},
		Status: desired.Differs,
	}}}
	saved.contact.Desired = desired.Drifted
	saved.registration.learn().heldAlarms.Add(&devicetype.MappedAlarm{Type: "hot", Severity: "MAJOR", Status: "ACTIVE", Text: "39 degrees"})
	r.advance(time.Minute)
	r.handle(&Erase{Endpoint: r.e.reg().Name, Until: r.now, Reply: done})
	r.handle(&Remove{Reply: func(_ []string, err error) { done(err) }})
	r.handle(&Recover{Device: saved, Reply: func(_ []string, err error) { done(err) }})
	returned := save(t, r.e, r.e.id)
	if s := returned.profile.Settings[0]; len(s.Wanted) != 1 || len(s.Seen) != 0 || len(returned.registration.learn().heldAlarms) != 0 {
		t.Errorf("the device returns with %+v and the alarms %+v", s, returned.registration.learn().heldAlarms)
	}
}

func TestHistoryFromABackupInheritsErasuresAndMoves(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`}}`, "lwm2m=1.1")
	done := failOnError(t)
	c.play("wait 1s")
	origin := save(t, c.e, c.e.id).Origin()
	backup := c.now.Truncate(time.Millisecond)
	c.play("wait 1s")
	c.handle(&Move{Tenant: "north", Reply: done})
	c.handle(&Erase{Tenant: "north", Endpoint: origin.Endpoint, Until: backup, Reply: done})
	for _, left := range []time.Time{{}, backup, backup} {
		c.handle(&InheritPast{Origin: origin, Left: left, Reply: done})
		got := storedCutoff(t, c.e, "")
		isMove := len(got.Former) == 1 && got.Former[0].Left.Equal(left)
		if !got.Until.Equal(backup) || isMove == left.IsZero() {
			t.Errorf("after a recovery from a tenant that was left at %v, the cut-off is %+v", left, got)
		}
	}
}

func TestAMoveAppliesTheLaterCutoffOfTheNewTenant(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true}}`, "lwm2m=1.1")
	c.sequence = 40
	c.play("notify 40000/0/1; wait 5s")
	done := failOnError(t)
	until := c.now
	c.handle(&Erase{Tenant: "north", Endpoint: c.e.reg().Name, Until: until, Reply: done})
	beforeMove := storedCutoff(t, c.e, "north")
	c.handle(&FinishErasure{Done: beforeMove, Reply: done})
	if countValuesBefore(t, c.e, until) == 0 {
		t.Fatal("another tenant has erased the device's values")
	}
	c.play("wait 1s")
	c.handle(&Move{Tenant: "north", Reply: done})
	c.handle(&FinishErasure{Done: beforeMove, Reply: done})
	moved := storedCutoff(t, c.e, "north")
	if !moved.IsUnfinished || !moved.Former[0].Until.IsZero() {
		t.Errorf("the erasure does not cover the device, or reaches its former tenant: %+v", moved)
	}
	c.handle(&FinishErasure{Done: moved, Reply: done})
	if countValuesBefore(t, c.e, until) != 0 || storedCutoff(t, c.e, "north").IsUnfinished {
		t.Error("a value has stayed, or the erasure is unfinished")
	}
}

// playErasedGateway erases a gateway and one of its end devices.
func playErasedGateway(t *testing.T) {
	r := newRig(t)
	r.expectSteps("join A B", "", "register", "2.01", "send A B", "2.04")
	until := r.now.Add(time.Millisecond)
	r.deliver(r.idOf("B"), &Erase{Until: until, Reply: r.expectNoError})
	r.handle(&Erase{Until: until, Reply: r.expectNoError})
}

// playErasedPayloads erases a meter with decoded fields and a waiting payload, and lets it upload an erased reading.
func playErasedPayloads(t *testing.T) {
	m := newScriptedMeter(t)
	times := []int64{m.now.Add(-time.Hour).UnixMilli()}
	m.send(m.pack(1, m.now, time.Second))
	m.decodeOldest(times, 1)
	m.send(m.pack(1, m.now, time.Second))
	m.now = m.now.Add(time.Minute)
	m.handle(&Erase{Until: m.now, Reply: m.expectNoError})
	m.now = m.now.Add(time.Minute)
	m.send(m.pack(1, m.now, time.Second))
	m.decodeOldest(times, 2)
}
