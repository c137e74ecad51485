package endpoint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/operations"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
)

// newLoggedReporter is a reporter whose tenant has a reader of some kinds.
func newLoggedReporter(t *testing.T, kinds changelog.Kinds, fragments string) *reporter {
	r := newReporter(t, `{"1":{`+heatSeries+`,`+hotAlarm+`},"2":{`+doorEvent+`}}`)
	r.setFragments(fragments)
	r.shard.Log.Want("", kinds)
	return r
}

func (r *reporter) setFragments(text string) {
	f, _ := platform.ParseFragments([]byte(text))
	r.handle(&SetFragments{Fragments: f, Reply: func(error) {}})
}

// wantLogged compares the changes that were committed since the last call.
func (r *reporter) wantLogged(want string) {
	r.t.Helper()
	var got []string
	for _, c := range r.logged {
		got = append(got, r.describeChange(&c))
	}
	if r.logged = nil; strings.Join(got, ", ") != want {
		r.t.Errorf("logged %q, want %q", strings.Join(got, ", "), want)
	}
}

func (r *reporter) describeChange(c *changelog.Change) string {
	switch {
	case c.Action == changelog.Deleted:
	case c.Kind == changelog.Values:
		set, _ := changelog.ParseValues(c)
		text := set.Source.String()
		for _, v := range set.Values {
			if text += fmt.Sprintf(" %s=%s", v.Path, v.Value); !v.Time.Equal(c.Time) {
				text += fmt.Sprintf("@%.0f", v.Time.Sub(r.start).Seconds())
			}
		}
		return text
	case c.Kind == changelog.Operations:
		op, _, _ := operations.ParseLogged(c.Body)
		return op.Status.String()
	case c.Kind == changelog.Registrations:
		step, text, _, _ := changelog.ParseStep(c.Body)
		return fmt.Sprintf("step %d %.20s", step, text)
	}
	return c.Kind.String() + []string{"", "+", "~", "-"}[c.Action]
}

func TestRepeatedValuesAreLoggedOnce(t *testing.T) {
	for _, deviceTime := range []string{"true", "false"} {
		r := newLoggedReporter(t, changelog.Values|changelog.Measurements|changelog.Events, `{"enableResourceLevelTimestamp":`+deviceTime+`}`)
		const history = "/40000/0/1=20@-60 /40000/0/1=21@-30 /40000/0/2=1@-30 /40000/0/3=7@-30"
		r.send(history)
		r.wantLogged("measurements+, measurements+, events+, SEND " + history)
		r.mid--
		r.send(history) // a retransmission
		r.wantLogged("")
		r.send(history) // a new message
		r.wantLogged("")
		r.send("/40000/0/1=21@-30 /40000/0/1=22@-10 /40000/0/3=8@-30")
		r.wantLogged("measurements+, SEND /40000/0/1=22@-10 /40000/0/3=8@-30")
		r.send("/40000/0/3=8")
		r.send("/40000/0/3=8") // without a time it is new
		r.wantLogged("SEND /40000/0/3=8, SEND /40000/0/3=8")
	}
}

func TestValuesAreLoggedWithTheirSource(t *testing.T) {
	r := newLoggedReporter(t, changelog.Values|changelog.Operations|changelog.Alarms, `{}`)
	r.answer("read /40000/0/3", "/40000/0/3=1")
	r.wantLogged("PENDING, EXECUTING, READ_RESPONSE /40000/0/3=1, SUCCESSFUL")
	r.command("submit", "observe /40000/0/1\nserialization SENML_JSON")
	r.notify(1, "/40000/0/1=20")
	r.wantLogged("PENDING, EXECUTING, OBSERVE_RESPONSE /40000/0/1=20, SUCCESSFUL")
	r.notify(2, "/40000/0/1=31")
	r.mid-- // a retransmission
	r.notify(2, "/40000/0/1=31")
	r.wantLogged("alarms+, NOTIFICATION /40000/0/1=31")
	r.notify(3, "/40000/0/1=20")
	r.wantLogged("alarms~, NOTIFICATION /40000/0/1=20")
}

func TestLifeIsLoggedAtLogLevelNone(t *testing.T) {
	r := newLoggedReporter(t, changelog.Registrations|changelog.CheckIns|changelog.Devices, `{"logLevel":"NONE"}`)
	update := func(rest string) {
		r.message("CON POST mid=# token=a3 path=rd/%s%s", r.e.reg().Location(r.e.id), rest)
	}
	update("")
	r.mid--
	update("")
	r.wantLogged("checkins+")
	update(" query=lt=60")
	r.wantLogged("checkins+, step 2 lifetime 60 s")
	r.setFragments(`{"x":1}`)
	r.setFragments(`{"x":1}`)
	r.wantLogged("devices~")
	r.advance(time.Hour)
	r.wantLogged("step 4 the registration lif, devices~, devices~") // later it is also silent for too long
	r.register("</3/0>")
	r.wantLogged("step 1 from [2001:db8::1]:4, devices~")
	r.handle(&Remove{Reply: func([]string, error) {}})
	r.wantLogged("step 3 the device was remov, devices-")
	r.register("</3/0>")
	r.wantLogged("devices+, step 1 from [2001:db8::1]:4")
}

func TestAvailabilityIsLogged(t *testing.T) {
	r := newLoggedReporter(t, changelog.Devices, `{"c8y_RequiredAvailability":{"responseInterval":1}}`)
	send := func(method string) {
		r.message("CON %s mid=# token=a3 path=rd/%s", method, r.e.reg().Location(r.e.id))
	}
	want := func(want string) {
		t.Helper()
		var got string
		for _, c := range r.logged {
			o, _ := changelog.ParseObject(&c)
			reg, _ := ParseRegistration(o.Device.Registration)
			got += fmt.Sprintf("registered %t, silent %t, alarms %v", reg.Registered, o.Device.Silent, o.Alarms)
		}
		if r.logged = nil; got != want {
			t.Errorf("logged %q, want %q", got, want)
		}
	}
	send("POST")
	want("")
	r.advance(90 * time.Second)
	want("registered true, silent true, alarms [0 1 0 0]")
	send("POST")
	want("registered true, silent false, alarms [0 0 0 0]")
	send("DELETE")
	want("registered false, silent false, alarms [0 0 0 0]")
	r.register("</3/0>")
	want("registered true, silent false, alarms [0 0 0 0]")
}

func TestBacklogIsLoggedWhole(t *testing.T) {
	m := newMeter(t, measured)
	m.e.shard.Log.Want("", changelog.Values|changelog.Measurements)
	pack := m.pack(3*maxPart, m.now, time.Second)
	m.send(pack)
	m.send(pack)
	counts := map[changelog.Kinds]int{}
	for _, c := range m.logged {
		if c.Kind != changelog.Values {
			counts[c.Kind]++
		} else if set, err := changelog.ParseValues(&c); err == nil {
			counts[c.Kind] += len(set.Values)
		}
	}
	if counts[changelog.Values] != 3*maxPart || counts[changelog.Measurements] != 3*maxPart {
		t.Errorf("%d values sent twice are logged as %v", 3*maxPart, counts)
	}
}

func TestNothingIsLoggedWithoutAReader(t *testing.T) {
	m := newMeter(t, allMappings)
	m.send(m.pack(2, m.now, time.Second))
	var fx Effects
	op := &operations.Operation{}
	allocs := testing.AllocsPerRun(10, func() {
		m.e.objectChanged()
		m.e.flushObjectChange(m.now, &fx)
		m.e.logStep(m.now, changelog.Registered, "", &fx)
		m.e.setStatus(m.now, op, op.Status^1, &fx)
		if _, err := m.e.recorder(m.now, &fx); err != nil || m.e.wants(changelog.AllKinds) {
			t.Fatal("a kind is wanted, or the recorder fails:", err)
		}
	})
	if allocs > 0 || fx.Batch.Len() > 0 || len(m.logged) > 0 {
		t.Errorf("%v allocations, %d writes, %d changes", allocs, fx.Batch.Len(), len(m.logged))
	}
}

func TestAnswerOfADecoderIsLoggedWholeOrNot(t *testing.T) {
	r := newLoggedReporter(t, changelog.AllKinds, `{}`)
	answer := decoder.Answer{
		Events:    []platform.Event{{Type: "door", Text: "Open", Time: r.now}, {Type: "door", Text: "Too early", Time: time.Unix(-1, 0)}},
		Values:    []lwm2m.Node{{Path: lwm2m.NewPath(40000, 0, 3), Value: lwm2m.Float(2)}},
		Fragments: platform.Fragments{{Name: "x", Raw: []byte("1")}},
	}
	r.handle(eventFunc(func(e *Endpoint, now time.Time, fx *Effects) { _ = e.take(now, &answer, fx) }))
	r.wantLogged("")
	answer.Events = answer.Events[:1]
	r.handle(eventFunc(func(e *Endpoint, now time.Time, fx *Effects) { _ = e.take(now, &answer, fx) }))
	r.wantLogged("events+, DECODER /40000/0/3=2, devices~")
}

type eventFunc func(*Endpoint, time.Time, *Effects)

func (f eventFunc) handle(e *Endpoint, now time.Time, fx *Effects) { f(e, now, fx) }
func (eventFunc) refuse(error)                                     {}
