package endpoint

import (
	"strings"
	"testing"
	"time"

	"dormouse/actors/agenda"
	"dormouse/actors/changelog"
	"dormouse/actors/decoding"
	"dormouse/actors/history"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/devicetype"
)

// withDatedLog gives the meter's tenant a reader of its data, in a log that keeps former facts.
func withDatedLog(m *meter) *meter {
	m.env.FindFormerFacts = func(ids.Shard, *wire.Batch) []changelog.Former { return nil }
	m.e.shard.Log.Want("", changelog.Values|changelog.Measurements|changelog.Events|changelog.Alarms)
	return m
}

// sendPayload sends one temperature, and returns its arrival. An hour passes afterwards.
func (m *meter) sendPayload() time.Time {
	m.send(m.pack(1, m.now, time.Second))
	arrival := m.now
	m.now = m.now.Add(time.Hour)
	m.logged = nil
	return arrival
}

// wantDated compares the changes since the last call, without repetitions, and checks that each has the given ItemTime.
func (m *meter) wantDated(want string, at time.Time) {
	m.t.Helper()
	got := ""
	for _, c := range m.logged {
		name := c.Kind.String() + []string{"", "+", "~", "-"}[c.Action] + " "
		if !strings.Contains(got, name) {
			got += name
		}
		if !c.ItemTime.Equal(at) {
			m.t.Fatalf("%sis dated %v, want %v", name, c.ItemTime, at)
		}
	}
	m.logged = nil
	if strings.TrimSpace(got) != want {
		m.t.Errorf("logged %q, want %q", got, want)
	}
}

func (m *meter) placeOfJob(index int) decoding.Place {
	at, err := decoding.ParsePlace(m.store.classes[wire.ClassDecoding][index].Key)
	m.expectNoError(err)
	return at
}

func (m *meter) decodeAgain(times []int64, value int) {
	record := m.store.classes[wire.ClassPayload][0]
	kept, err := decoder.ParseKept(record.Key, record.Value)
	m.expectNoError(err)
	m.handle(&DecodedAgain{Key: record.Key, Result: m.logResult(kept.Payload, times, value), Reply: m.expectNoError})
}

func TestTheResultsOfAScriptAreDatedByTheArrivalOfTheirPayload(t *testing.T) {
	m := withDatedLog(newScriptedMeter(t))
	arrival := m.sendPayload()
	times := []int64{arrival.Add(-time.Minute).UnixMilli()}
	m.decodeOldest(times, 1)
	m.wantDated("measurements+ events+", arrival)
	m.decodeAgain(times, 2)
	m.wantDated("measurements- events- measurements+ events+", arrival)
	m.send(m.pack(1, m.now, time.Second))
	m.wantDated("values+", time.Time{})
}

// The later payload is decoded between two attempts for the earlier one.
func TestARetriedPayloadKeepsItsArrival(t *testing.T) {
	m := withDatedLog(newMeter(t, `"customActions":[{"decoder":"d"}]`))
	answer := func(severity series.Severity, text string) *decoder.Answer {
		return &decoder.Answer{
			Events: []platform.Event{{Type: "e", Text: text, Time: m.now}},
			Alarms: []platform.Alarm{{Type: "a", Text: text, Time: m.now, Severity: severity, Status: series.Active}},
		}
	}
	wantAlarm := func(text string, occurred time.Time) {
		t.Helper()
		open, err := m.place().Alarms()
		m.expectNoError(err)
		if got := changelog.LastOccurrence(open[0]); open[0].Text != text || !got.Equal(occurred) {
			t.Errorf("the alarm %q has last occurred at %v, want %q at %v", open[0].Text, got, text, occurred)
		}
	}
	first := m.sendPayload()
	m.sendPayload()
	third := m.sendPayload()
	m.handle(&Decoded{At: m.placeOfJob(0), Failure: "no response", Reply: m.expectNoError})
	m.handle(&Decoded{At: m.placeOfJob(0), Failure: "no response", Reply: m.expectNoError})

	m.handle(&Decoded{At: m.placeOfJob(1), Answer: answer(series.Minor, "first"), Reply: m.expectNoError})
	_, _, event, err := changelog.ParseEvent(&m.logged[0])
	if err != nil || !event.Arrival().Equal(first) || event.Created.Before(third) {
		t.Errorf("the event is %+v: %v", event, err)
	}
	m.wantDated("events+ alarms+", first)
	wantAlarm("first", first)
	m.handle(&Decoded{At: m.placeOfJob(0), Answer: answer(series.Major, "third"), Reply: m.expectNoError})
	wantAlarm("third", third)
	m.handle(&Decoded{At: m.placeOfJob(0), Answer: answer(series.Critical, "second"), Reply: m.expectNoError})
	wantAlarm("third", third)
}

func TestAPayloadThatWaitsForTheModelKeepsItsArrival(t *testing.T) {
	for _, level := range []format.Level{format.Eighth, format.Ninth} {
		m := withDatedLog(newScriptedMeter(t))
		m.env.Level = func() format.Level { return level }
		mapping, err := devicetype.ParseStoredMapping([]byte(`{"customActions":[{"decoder":"d","filter":"hw:A"}],"version":2}`))
		m.expectNoError(err)
		o := model.Core().Object(3303, lwm2m.V1_0)
		mappings := map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): {{Resource: 5700, Mapping: mapping}}}
		set := devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}, Mappings: mappings}, nil)
		m.env.Protocols = func(string) *devicetype.Set { return set }
		m.register("</3/0>,</3303/0>", "lt=200000")
		m.answers()
		arrival := m.sendPayload()
		if level < format.Ninth {
			arrival = time.Time{}
		}
		m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte(`[{"n":"/3/0/1","vs":"A"}]`)))
		m.logged = nil
		job, err := decoding.ParseJob(m.store.classes[wire.ClassDecoding][0].Value)
		if err != nil || !job.HeldSince.Equal(arrival) {
			t.Errorf("at level %d, the job is %+v: %v", level, job, err)
		}
		times := []int64{m.now.Add(-2 * time.Hour).UnixMilli()}
		m.decodeOldest(times, 1)
		m.wantDated("measurements+ events+", arrival)
		m.decodeAgain(times, 2)
		m.wantDated("measurements- events- measurements+ events+", arrival)
	}
}

func TestAllPartsOfAnUploadAreDatedByItsArrival(t *testing.T) {
	m := withDatedLog(newMeter(t, measured))
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(3*maxPart, m.now, time.Second)))
	arrival := m.now
	m.storeBacklog()
	m.wantDated("measurements+ values+", arrival)
}

func TestValuesThatHaveWaitedAreDatedByTheirArrival(t *testing.T) {
	m := withDatedLog(newMeter(t, measured))
	arrival := m.now
	for _, c := range []struct {
		from origin
		want time.Time
	}{
		{origin{via: agenda.Delivery{Arrived: arrival.Add(time.Minute - time.Millisecond)}}, time.Time{}},
		{origin{via: agenda.Delivery{Arrived: arrival}}, arrival},
		{origin{heldSince: arrival}, arrival},
	} {
		m.now = m.now.Add(time.Minute)
		var fx Effects
		m.e.Transact(Tick{}, &fx, func() { m.e.store(m.now, []lwm2m.Node{{Path: temperaturePath, Value: lwm2m.Float(1)}}, c.from, &fx) })
		m.expectNoError(changelog.EachAppended(&fx.Batch, func(_ string, c changelog.Change) { m.logged = append(m.logged, c) }))
		m.wantDated("measurements+ values+", c.want)
	}
}

func TestTheDeletionOfAMeasurementIsDatedByItsTime(t *testing.T) {
	m := withDatedLog(newMeter(t, measured))
	m.send(m.pack(1, m.now, time.Second))
	key, _, _, err := changelog.ParseMeasurement(&m.logged[0])
	m.expectNoError(err)
	m.logged = nil
	m.now = m.now.Add(time.Hour)
	m.handle(&Record{Exclusive: true, Reply: m.expectNoError, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
		_, err := r.RemoveOne(key, b)
		return err
	}})
	m.wantDated("measurements-", time.UnixMilli(key.Time))
}
