package endpoint

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/senml"
	"dormouse/codec/series"
	"dormouse/codec/wire"
)

// If a class of records cannot be read, a message has no effect, and its repeat has all of it.
func TestNoAcknowledgementWithoutTheData(t *testing.T) {
	for _, class := range []wire.Class{wire.ClassValue, wire.ClassMeasurement, wire.ClassChunk, wire.ClassReport, wire.ClassAlarm, wire.ClassDecoding} {
		for _, way := range []string{"Send", "backlog", "notification", "answer"} {
			t.Run(fmt.Sprintf("%c/%s", class, way), func(t *testing.T) {
				m := newMeter(t, allMappings)
				_, observed := m.ask("observe /3303/0", m.pack(2, m.now, time.Second))
				observed.AddUint(coap.OptObserve, 1)
				m.receive(observed)
				m.handle(&Record{Reply: func(error) {}, Do: func(now time.Time, r *history.Recorder, b *wire.Batch) error {
					_, _, err := r.Raise(now, false, &series.Alarm{Report: series.Report{Type: "open"}, Severity: series.Major, Status: series.Active}, b)
					return err
				}})
				count := map[bool]int{false: 10, true: 1100}[way == "backlog"]
				pack := m.pack(count, m.now.Add(-time.Hour), time.Second)
				message, id := m.post("dp", lwm2m.FormatSenMLCBOR, pack), ids.Operation(0)
				switch way {
				case "notification":
					message = &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: 99, Token: observed.Token, Payload: pack}
					message.AddUint(coap.OptObserve, 2)
					message.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
				case "answer":
					id, message = m.ask("read /3303/0", pack)
					message.Type = coap.Confirmable
				}
				m.restart()
				m.store.broken = class
				before := fmt.Sprint(m.store.classes[wire.ClassValue], m.store.classes[wire.ClassDecoding], m.store.classes[wire.ClassOperation])
				if m.receive(message); m.e.backlog != nil {
					m.handle(Tick{})
				}
				m.store.broken = 0
				after := fmt.Sprint(m.store.classes[wire.ClassValue], m.store.classes[wire.ClassDecoding], m.store.classes[wire.ClassOperation])
				if answers := m.answers(); answers != "" || before != after || m.stored().measurements != 2 || !slices.Contains(m.notices, ReportFailed) {
					t.Fatalf("with the error: answers %q, %+v, notices %v", answers, m.stored(), m.notices)
				}
				m.receive(message)
				m.storeBacklog()
				if got := m.stored(); len(m.sent) != 1 || got.measurements != 2+count || got.events != 2+count {
					t.Errorf("after the repeat: answers %q, %+v", m.answers(), got)
				}
				if id != 0 && m.status(id) != operations.Successful {
					t.Errorf("the operation is %v", m.status(id))
				}
			})
		}
	}
}

// The device does not repeat a notification whose first block was acknowledged, so the server reads it again. It
// still does so if the event that first schedules that Read is aborted.
func TestLostRestIsReadAgain(t *testing.T) {
	m := newMeter(t, measured)
	_, observed := m.ask("observe /3303/0", m.pack(2, m.now, time.Second))
	observed.AddUint(coap.OptObserve, 1)
	m.receive(observed)
	pack := m.pack(3, m.now.Add(-time.Hour), time.Second)
	answer := func(kind coap.Type, to *coap.Message, payload []byte) *coap.Message {
		a := &coap.Message{Type: kind, Code: coap.Content, MessageID: to.MessageID, Token: to.Token, Payload: payload}
		a.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
		return a
	}
	first := answer(coap.NonConfirmable, observed, pack[:32])
	first.AddUint(coap.OptObserve, 2)
	first.AddBlock(coap.OptBlock2, coap.Block{More: true, SZX: 1})
	m.receive(first)
	rest := answer(coap.Acknowledgement, &m.sent[0], pack[32:])
	rest.AddBlock(coap.OptBlock2, coap.Block{Num: 1, SZX: 1})
	m.store.broken = wire.ClassChunk
	m.receive(rest)
	m.store.broken = wire.ClassRegistration
	m.handle(Tick{})
	if !m.e.failed {
		t.Fatal("the event has not needed the registration")
	}
	m.store.broken, m.sent = 0, nil
	if m.handle(Tick{}); len(m.sent) != 1 || m.stored().measurements != 2 {
		t.Fatalf("after the error: requests %q, %+v", m.answers(), m.stored())
	}
	m.receive(answer(coap.Acknowledgement, &m.sent[0], pack))
	if len(m.sent) != 1 || m.stored().measurements != 5 {
		t.Errorf("in the end: requests %q, %+v", m.answers(), m.stored())
	}
}

// A bound that no repeat can cure lets the message through, and an alarm tells what is missing.
func TestBoundsRaiseAlarms(t *testing.T) {
	fill := func(m *meter, count int, one func(i int, r *history.Recorder, b *wire.Batch) error) {
		m.handle(&Record{Reply: func(error) {}, Do: func(_ time.Time, r *history.Recorder, b *wire.Batch) (err error) {
			for i := 0; i < count && err == nil; i++ {
				err = one(i, r, b)
			}
			return err
		}})
	}
	for kind, exceed := range map[string]func(m *meter){
		tooManyAlarms: func(m *meter) {
			fill(m, history.MaxAlarms, func(i int, r *history.Recorder, b *wire.Batch) error {
				_, _, err := r.Raise(m.now, false, &series.Alarm{Report: series.Report{Type: fmt.Sprint(i)}, Severity: series.Major, Status: series.Active}, b)
				return err
			})
			m.send(m.pack(2, m.now, time.Second))
		},
		tooManyOfOneTime: func(m *meter) {
			at := m.now.Truncate(time.Second)
			fill(m, 1<<16-1, func(_ int, r *history.Recorder, b *wire.Batch) error {
				_, _, err := r.Measure(&history.Measurement{Time: at}, b)
				return err
			})
			m.send(m.pack(2, at, 0))
		},
		tooManyValues: func(m *meter) {
			nodes := make([]lwm2m.Node, maxValues+1)
			for i := range nodes {
				nodes[i] = lwm2m.Node{Path: lwm2m.NewPath(3303, uint16(i), 5601), Value: lwm2m.Integer(1)}
			}
			pack, _ := senml.AppendCBOR(nil, lwm2m.Path{}, nodes, "")
			m.send(pack)
		},
	} {
		m := newMeter(t, allMappings)
		exceed(m)
		alarms, err := m.place().Alarms()
		if err != nil || !slices.ContainsFunc(alarms, func(a *series.Alarm) bool { return a.Type == kind && a.Count == 1 }) {
			t.Errorf("no alarm %s among %d, %v", kind, len(alarms), err)
		}
	}
}
