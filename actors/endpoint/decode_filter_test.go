package endpoint

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
)

func TestChoiceOfDecoders(t *testing.T) {
	const (
		vendors  = `{"decoder":"a","filter":"hw:A"},{"decoder":"rest","filter":"-hw:A"}`
		onlyA    = `{"decoder":"a","filter":"hw:A"}`
		dayLater = "later"
		noSpace  = "full"  // stands for other devices whose payloads fill the space
		unmap    = "unmap" // stands for the removal of the mapping
		readsEnd = ""      // stands for the end of the server's Reads among the messages
		empties  = `{"decoder":"a"},{"decoder":"all","decodeEmpty":true}`
	)
	payload := func(text string) string { return `{"n":"/3303/0/5701","vs":"` + text + `"}` }
	remap := func(decoders string) string { return "map " + decoders }
	named := func(text string) string { return `{"n":"/3/0/1","vs":"` + text + `"}` }
	for _, c := range []struct {
		name, decoders string
		isUnread       bool     // the server has not read the device's basics yet
		messages       []string // the records of each Send
		want           string
		events, lost   int
	}{
		{name: "an empty value", decoders: empties, messages: []string{payload(""), payload("x")}, want: "a:x all: all:x"},
		{name: "one vendor", decoders: vendors, messages: []string{named("A"), payload("x")}, want: "a:x"},
		{name: "another vendor", decoders: vendors, messages: []string{named("B"), payload("x")}, want: "rest:x"},
		{name: "the model in the same message", decoders: vendors, isUnread: true, messages: []string{payload("x") + "," + named("A")}, want: "a:x"},
		{name: "the model comes later", decoders: vendors, isUnread: true, messages: []string{payload("x"), payload("y"), named("A"), named("A")}, want: "a:x a:y", events: 2},
		{name: "the model never comes", decoders: vendors, isUnread: true, messages: []string{payload("x"), readsEnd, payload("y")}, want: "/a//rest:x /a//rest:y rest:x rest:y", events: 1},
		{name: "the firmware comes after the model", decoders: `{"decoder":"a","filter":"hw:A"},{"decoder":"new","filter":"fw:2"}`, isUnread: true,
			messages: []string{payload("x"), named("A"), payload("y"), `{"n":"/3/0/3","vs":"2"}`}, want: "a:x a:y new:x new:y", events: 2},
		{name: "many payloads before the model", decoders: vendors, isUnread: true, events: 1,
			messages: []string{payload("x") + strings.Repeat(","+payload("y"), decoding.MaxDevice), named("A")}, want: "a:x" + strings.Repeat(" a:y", decoding.MaxDevice)},
		{name: "an upload before the model", decoders: vendors, isUnread: true, want: "a:x a:y a:z", events: 1,
			messages: []string{`{"n":"/3303/0/5701","vs":"x","t":-30},{"n":"/3303/0/5701","vs":"y","t":-20},{"n":"/3303/0/5701","vs":"z","t":-10}`, named("A")}},
		{name: "another model comes later", decoders: vendors, isUnread: true, messages: []string{payload("x"), named("B")}, want: "rest:x", events: 1},
		{name: "nobody reads the model", decoders: vendors, messages: []string{payload("x"), named("B")}, want: "rest:x", events: 1},
		{name: "the model comes after the Reads", decoders: onlyA, isUnread: true, want: "a:x a:y a:z", events: 1,
			messages: []string{payload("x"), readsEnd, payload("y"), payload("z"), named("A")}},
		{name: "no model for a day", decoders: onlyA, messages: []string{payload("x"), dayLater, payload("y"), payload("z")}, want: "/a:x /a:y /a:z", events: 1},
		{name: "the model comes after many payloads", decoders: onlyA, events: 1, want: "a:x" + strings.Repeat(" a:y", decoding.MaxDevice+1),
			messages: []string{payload("x"), payload("y") + strings.Repeat(","+payload("y"), decoding.MaxDevice), named("A")}},
		{name: "the model comes after a day", decoders: onlyA, want: "a:x a:y a:z", events: 1,
			messages: []string{payload("x"), dayLater, payload("y"), payload("z"), named("A"), named("A")}},
		{name: "the model comes after the space has run out", decoders: onlyA, want: "a:z", events: 1, lost: 2,
			messages: []string{payload("x"), noSpace, payload("y"), payload("z"), named("A"), named("A")}},
		{name: "another model comes after a day", decoders: onlyA, messages: []string{payload("x"), dayLater, payload("y"), named("B")}, events: 1},
		{name: "the mapping is removed meanwhile", decoders: onlyA, isUnread: true, messages: []string{payload("x"), payload("y"), unmap, named("A")}, events: 2, want: "/a:x /a:y"},
		{name: "the mapping returns", decoders: onlyA, events: 1, want: "b:x b:y",
			messages: []string{payload("x"), unmap, named("A"), remap(`{"decoder":"b"}`), payload("y")}},
		{name: "no mapping and no space", decoders: onlyA, messages: []string{payload("x"), unmap, noSpace, named("A")}, events: 1, lost: 1},
		{name: "a successor", decoders: onlyA, events: 1, want: "b:x b:y",
			messages: []string{payload("x"), payload("y"), remap(`{"decoder":"b","filter":"hw:A"}`), named("A")}},
		{name: "a successor for another model", decoders: onlyA, events: 1, want: "/a:x",
			messages: []string{payload("x"), remap(`{"decoder":"b","filter":"hw:B"}`), named("A")}},
		{name: "a successor beside a decoder that has the payload", decoders: onlyA + `,{"decoder":"all"}`, events: 1, want: "all:x b:x",
			messages: []string{payload("x"), remap(`{"decoder":"b","filter":"hw:A"},{"decoder":"all"}`), named("A")}},
		{name: "the model changes", decoders: vendors, messages: []string{named("B"), payload("x"), named("A")}, want: "rest:x"},
		{name: "groups", decoders: `{"decoder":"in","filter":"group:North"},{"decoder":"out","filter":"group:South"}`, messages: []string{payload("x")}, want: "in:x"},
	} {
		m := newMeter(t, measured)
		o := model.Core().Object(3303, lwm2m.V1_0)
		mapTo := func(decoders string) *devicetype.Set {
			to, err := devicetype.ParseStoredMapping([]byte(`{"customActions":[` + decoders + `],"groups":{"North":[7],"South":[8]},"version":2}`))
			m.expectNoError(err)
			return devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): {{Resource: 5701, Mapping: to}}}}, nil)
		}
		set := mapTo(c.decoders)
		m.env.Protocols = func(string) *devicetype.Set { return set }
		m.env.Groups = func(ids.Object) ([]ids.Object, error) { return []ids.Object{7}, nil }
		m.register("</3/0>,</3303/0>", "lt=200000")
		for _, records := range c.messages {
			if decoders, isRemap := strings.CutPrefix(records, remap("")); isRemap {
				set = mapTo(decoders)
				continue
			}
			switch records {
			case readsEnd:
				c.isUnread = false
				continue
			case unmap:
				set = devicetype.NewSet(&devicetype.Uploads{Objects: []*model.Object{o}}, nil)
				continue
			case dayLater:
				m.now = m.now.Add(25 * time.Hour)
				continue
			case noSpace:
				other := &decoding.Job{Device: 1, Value: make([]byte, decoding.MaxValue)}
				for range decoding.MaxBytes / 2 / decoding.MaxValue {
					_, err := m.e.shard.Decoding().Hold(m.now, "", decoding.Audience{Waiting: []string{"a"}}, other, new(wire.Batch))
					m.expectNoError(err)
				}
				continue
			}
			stored, err := ParseRegistration(m.e.reg().Append(nil))
			m.expectNoError(err)
			m.e.reg().learned = stored.learned
			m.e.at.Unread = c.isUnread
			m.receive(m.post("dp", lwm2m.FormatSenMLJSON, []byte("["+records+"]")))
		}
		lost := 0
		for _, record := range m.store.classes[wire.ClassMeta] {
			if n, err := dropped.Parse(record.Value); err == nil && n.NeedsAlarm() {
				lost += n.Payloads
			}
		}
		if lost != c.lost {
			t.Errorf("%s: %d payloads are noted as lost, want %d", c.name, lost, c.lost)
		}
		var jobs []string
		for _, record := range m.store.classes[wire.ClassDecoding] {
			at, _ := decoding.ParsePlace(record.Key)
			j, _ := decoding.ParseJob(record.Value) // the decoder of a held payload begins with a slash
			jobs = append(jobs, fmt.Sprintf("%s:%s", at.Decoder, j.Value))
		}
		if got, events := strings.Join(jobs, " "), m.stored().events; got != c.want || events != c.events {
			t.Errorf("%s: the jobs are %q with %d events, want %q with %d", c.name, got, events, c.want, c.events)
		}
	}
}
