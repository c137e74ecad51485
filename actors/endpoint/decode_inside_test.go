package endpoint

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/testkit/seedtest"
	"dormouse/internal/testkit/suite"
)

// newScriptedMeter has its temperatures decoded inside the node.
func newScriptedMeter(t testing.TB) *meter {
	m := newMeter(t, `"customActions":[{"decoder":"d"}]`)
	m.env.DecodesInside = func(_, _ string) bool { return true }
	return m
}

func (m *meter) expectNoError(err error) {
	if m.t.Helper(); err != nil {
		m.t.Fatal(err)
	}
}

// logResult is a measurement and an event with the same value at each time.
func (m *meter) logResult(p decoder.Payload, times []int64, value int) *decoder.Result {
	var items []string
	for _, ms := range times {
		items = append(items, fmt.Sprintf(`{"t":%d,"n":%d}`, ms, value))
	}
	o, err := decoder.ParseOutput([]byte(`{"lists":{"[]":{"time":"t"}},"fields":{"[].n":{` + measured + `,"event":{"type":"e","text":"{value}"}}}}`))
	m.expectNoError(err)
	r, _, err := o.Script(p, []byte(`{"data":[`+strings.Join(items, ",")+`]}`))
	m.expectNoError(err)
	return r
}

// decodeOldest settles a job twice, as two leaders might.
func (m *meter) decodeOldest(times []int64, value int) {
	at, err := decoding.ParsePlace(m.store.classes[wire.ClassDecoding][0].Key)
	m.expectNoError(err)
	p := decoder.Payload{ID: at.ID, Decoder: "d", Path: temperaturePath, At: at.Due}
	for range 2 {
		m.handle(&DecodedInside{At: at, Result: m.logResult(p, times, value), Keep: true, Reply: m.expectNoError})
	}
}

func TestAcknowledgedPayloadsAllWaitForTheirService(t *testing.T) {
	m := newScriptedMeter(t)
	m.env.DecodesInside = nil
	const count = decoding.MaxDevice + 20
	for _, want := range []string{"2.04", "5.03"} {
		m.answers()
		m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(count, m.now.Add(-time.Hour), time.Second)))
		if got, jobs := m.answers(), len(m.store.classes[wire.ClassDecoding]); !strings.HasPrefix(got, want) || jobs != count {
			t.Errorf("answers %q and %d jobs, want %q and %d", got, jobs, want, count)
		}
	}
}

func TestPayloadWithoutRoomIsNotAcknowledged(t *testing.T) {
	m := newScriptedMeter(t)
	_, observed := m.ask("observe /3303/0", m.pack(1, m.now, time.Second))
	observed.AddUint(coap.OptObserve, 1)
	m.receive(observed)
	notification := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 99, Token: observed.Token, Payload: m.pack(1, m.now, time.Second)}
	notification.AddUint(coap.OptObserve, 2)
	notification.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
	expect := func(message *coap.Message, want string, waiting int) {
		t.Helper()
		m.answers()
		m.receive(message)
		if got, jobs := m.answers(), len(m.store.classes[wire.ClassDecoding]); !strings.HasPrefix(got, want) || want == "" && got != "" || jobs != waiting {
			t.Errorf("answers %q and %d jobs, want %q and %d", got, jobs, want, waiting)
		}
	}
	const full = decoding.MaxDevice + 1
	expect(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(decoding.MaxDevice, m.now.Add(-time.Hour), time.Second)), "2.04", full)
	expect(m.post("dp", lwm2m.FormatSenMLCBOR, notification.Payload), "5.03", full)
	expect(notification, "", full)
	expect(m.post("dp", lwm2m.FormatSenMLJSON, []byte(`[{"n":"/3303/0/5601","v":1}]`)), "2.04", full)
	m.decodeOldest(nil, 0)
	m.decodeOldest(nil, 0)
	expect(notification, "0.00", full-1)
}

// Payloads overlap, repeat and come in any order. A mended script changes their values and their times.
func TestDecodingAgainLeavesEachReadingOnce(t *testing.T) {
	suite.Integration(t)
	random := seedtest.Rand(t)
	for range 6 {
		m := newScriptedMeter(t)
		first, step := m.now.Add(-40*24*time.Hour).UnixMilli(), []int64{1, 60_000, 1_800_000}[random.IntN(3)]
		timesOf := func(span [2]int64, shift int64) (times []int64) {
			for i := range span[1] {
				times = append(times, first+(span[0]+i)*step+shift)
			}
			return times
		}
		var spans [][2]int64
		for i := range 1 + random.IntN(6) {
			spans = append(spans, [2]int64{random.Int64N(300), random.Int64N(400)})
			m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(1, m.now, time.Second)))
			m.decodeOldest(timesOf(spans[i], 0), 1)
		}
		for range 3 {
			shift, want := random.Int64N(3)*step, map[string]int{}
			for i, record := range slices.Clone(m.store.classes[wire.ClassPayload]) {
				k, err := decoder.ParseKept(record.Key, record.Value)
				m.expectNoError(err)
				value := random.IntN(3)
				for _, ms := range timesOf(spans[i], shift) {
					want[fmt.Sprint("measured ", ms, " ", value)], want[fmt.Sprint("event ", ms, " ", value)] = 1, 1
				}
				for range 1 + random.IntN(2) {
					m.restart()
					m.handle(&DecodedAgain{Key: record.Key, Result: m.logResult(k.Payload, timesOf(spans[i], shift), value), Reply: m.expectNoError})
				}
			}
			if got := m.countReadings(first); !maps.Equal(got, want) {
				t.Fatalf("spans %v, step %d, shift %d: %d different items, want %d, each once", spans, step, shift, len(got), len(want))
			}
		}
	}
}

func TestDecodingAgainKeepsLaterCorrections(t *testing.T) {
	m := newScriptedMeter(t)
	at := m.now.Add(-time.Hour).UnixMilli()
	for _, value := range []int{10, 20} { // the second payload corrects the first
		m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(1, m.now, time.Second)))
		m.decodeOldest([]int64{at}, value)
	}
	var result *decoder.Result
	decodeAgain := func(payload, value int, want string) {
		t.Helper()
		record := m.store.classes[wire.ClassPayload][payload]
		k, err := decoder.ParseKept(record.Key, record.Value)
		m.expectNoError(err)
		result = m.logResult(k.Payload, []int64{at}, value)
		m.handle(&DecodedAgain{Key: record.Key, Result: result, Reply: m.expectNoError})
		tenant, _, err := history.TenantOf(m.store, 0, "")
		m.expectNoError(err)
		place := history.Place{State: m.store, Tenant: tenant, Device: m.e.id.Object()}
		var got []float64
		for p, err := range place.Points(at, at+1, false, nil) {
			m.expectNoError(err)
			got = append(got, p.Values[0].Float64())
		}
		if fmt.Sprint(got) != want {
			t.Errorf("the values are stored in the order %v, want %s", got, want)
		}
	}
	decodeAgain(0, 11, "[11 20]")
	decodeAgain(1, 21, "[11 21]")
	m.handle(&Record{Reply: m.expectNoError, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) error {
		byClerk := history.Measurement{Shape: result.Measurements[0].Shape, Time: time.UnixMilli(at), Values: []series.Number{series.Int(90)}}
		_, err := r.MeasureEvery([]history.Measurement{byClerk}, b)
		return err
	}})
	decodeAgain(1, 22, "[11 22 90]")
	decodeAgain(1, 22, "[11 22 90]")
}

func (m *meter) countReadings(from int64) map[string]int {
	tenant, _, err := history.TenantOf(m.store, 0, "")
	m.expectNoError(err)
	place, all := history.Place{State: m.store, Tenant: tenant, Device: m.e.id.Object()}, map[string]int{}
	for p, err := range place.Points(from, m.now.UnixMilli(), false, nil) {
		m.expectNoError(err)
		all[fmt.Sprint("measured ", p.Time, " ", p.Values[0])]++
	}
	for r, err := range place.Reports(from, m.now.UnixMilli(), false) {
		m.expectNoError(err)
		all[fmt.Sprint("event ", r.Key.Time, " ", r.Event.Text)]++
	}
	return all
}

func (m *meter) hasAlarm(kind string) bool {
	return slices.ContainsFunc(m.store.classes[wire.ClassAlarm], func(w wire.Write) bool { return strings.Contains(string(w.Key), kind) })
}

func TestOnlyALaterPayloadClearsAFailure(t *testing.T) {
	m := newScriptedMeter(t)
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(2, m.now, time.Second)))
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, m.pack(1, m.now, time.Second)))
	at, _ := decoding.ParsePlace(m.store.classes[wire.ClassDecoding][0].Key)
	m.handle(&DecodedInside{At: at, Failure: "no", Reply: m.expectNoError})
	for _, want := range []bool{true, false} {
		if m.decodeOldest(nil, 0); m.hasAlarm(decodingFailed) != want {
			t.Errorf("the alarm is open: %t", !want)
		}
	}
}

func TestLostPayloadRaisesAnAlarm(t *testing.T) {
	m := newScriptedMeter(t)
	_, observed := m.ask("observe /3303/0", m.pack(1, m.now, time.Second))
	observed.AddUint(coap.OptObserve, 1)
	m.receive(observed)
	first := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 99, Token: observed.Token, Payload: make([]byte, 16)}
	first.AddUint(coap.OptObserve, 2)
	first.AddUint(coap.OptBlock2, 8) // more follow
	m.receive(first)
	for _, want := range []bool{false, true} { // the rest, then the whole
		asked := m.sent[len(m.sent)-1]
		m.receive(&coap.Message{Type: coap.Acknowledgement, Code: coap.InternalServerError, MessageID: asked.MessageID, Token: asked.Token})
		if m.hasAlarm(payloadLost) != want {
			t.Errorf("the alarm is open: %t", !want)
		}
	}
}
