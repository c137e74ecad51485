package endpoint

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/actors/gateway"
	"dormouse/actors/gateway/gatewaywork"
	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/checkin"
)

// rig is a gateway with temperature sensors behind it, and its endpoint. Like Anjay it gives a new sensor
// the first free instance, and the prefix follows from that. An observation stays with its prefix.
type rig struct {
	*meter
	sensors   map[int]string    // Device IDs by instance
	observers map[string][]byte // tokens by path
	sequence  uint32
	reading   int // the last value that a sensor has given; no two are equal

	holds   bool                 // requests stay unanswered, until it serves again
	silent  map[string]string    // by Device ID: "acks" and then nothing, or "deaf"
	refuses map[string]coap.Code // by path
	queue   bool                 // it registers in queue mode

	asked   []string            // the paths of all requests
	written map[string][]string // by Device ID
	replies map[uint16]coap.Code
	ops     []ids.Operation
	names   []string // of all sensors that there ever were
}

func newRig(t testing.TB) *rig {
	r := &rig{
		meter: newMeter(t, measured), sensors: map[int]string{}, observers: map[string][]byte{},
		silent: map[string]string{}, refuses: map[string]coap.Code{}, written: map[string][]string{}, replies: map[uint16]coap.Code{},
	}
	r.env.Config.AwakeTime, r.env.Config.MaxQueued = -1, 100
	return r
}

func (r *rig) idOf(name string) ids.Endpoint {
	if name == "gateway" {
		return r.e.id
	}
	return r.env.Key.EndDevice(r.env.Shards, r.e.id, name)
}

func (r *rig) instanceOf(name string) int {
	for i, other := range r.sensors {
		if other == name {
			return i
		}
	}
	r.t.Fatalf("%s is not at the gateway", name)
	return 0
}

func (r *rig) join(name string) {
	i := 0
	for r.sensors[i] != "" {
		i++
	}
	if r.sensors[i] = name; !slices.Contains(r.names, name) {
		r.names = append(r.names, name)
	}
}

// deliver gives an event to a device, as the shell does.
func (r *rig) deliver(id ids.Endpoint, ev Event) {
	of, err := r.e.shard.GatewayOf(id)
	if r.expectNoError(err); of != 0 {
		r.handle(&ForEndDevice{id, ev})
	} else if id == r.e.id {
		r.handle(ev)
	}
	r.serve()
}

// request sends one of the gateway's own, and returns the code of its answer.
func (r *rig) request(m *coap.Message) coap.Code {
	r.receive(m)
	r.storeBacklog()
	r.serve()
	return r.replies[m.MessageID]
}

func (r *rig) links() []byte {
	text := "</3303/0>,</25>;ver=2.0"
	for _, i := range slices.Sorted(maps.Keys(r.sensors)) {
		text += fmt.Sprintf(",</25/%d>", i)
	}
	return []byte(text)
}

func (r *rig) register() coap.Code { return r.registerWith(r.links()) }

// registerAsPlainDevice leaves the records that a Register left at format levels 1 to 3. They list object 25, but the
// device is not served as a gateway.
func (r *rig) registerAsPlainDevice() {
	r.registerWith([]byte("</3303/0>"))
	objects, err := link.ParseObjects(r.links())
	r.expectNoError(err)
	registration := *r.e.reg()
	registration.Objects = objects
	var b wire.Batch
	b.Put(wire.ClassRegistration, wire.EndpointKey(r.e.id), registration.Append(nil))
	r.expectNoError(b.Each(r.store.apply))
	r.restart()
}

func (r *rig) registerWith(links []byte) coap.Code {
	m := r.post("rd", lwm2m.FormatLink, links)
	for _, q := range []string{"ep=" + testName, "lwm2m=1.1", "lt=3600"} {
		m.AddString(coap.OptUriQuery, q)
	}
	if clear(r.observers); r.queue {
		m.AddString(coap.OptUriQuery, "Q")
	}
	return r.request(m)
}

func (r *rig) update(links []byte) coap.Code { return r.request(r.toLocation(links)) }

func (r *rig) toLocation(links []byte) *coap.Message {
	m := r.post("rd", lwm2m.FormatLink, links)
	m.AddString(coap.OptUriPath, ids.Location{Endpoint: r.e.id, Count: uint8(r.e.at.Count)}.String())
	return m
}

// restore changes the gateway's records as the restore of a backup does.
func (r *rig) restore() {
	var b wire.Batch
	c := r.e.at
	r.expectNoError(RestoreGateway(r.store, 0, r.e.id, &c, &b))
	b.Put(wire.ClassContact, wire.EndpointKey(r.e.id), c.Append(nil))
	r.expectNoError(b.Each(r.store.apply))
	r.restart()
}

// state is the one that lists show.
func (r *rig) state(name string) []checkin.State {
	d, err := LoadFrom(r.e.shard, r.idOf(name))
	r.expectNoError(err)
	return []checkin.State{checkin.At(new(d.at.Rhythm(r.env.Settings(), nil)), r.now).State}
}

type senmlRecord map[string]any

func senmlPack(records []senmlRecord) []byte {
	b, _ := json.Marshal(append([]senmlRecord{}, records...))
	return b
}

func (r *rig) newReading(name string) senmlRecord {
	r.reading++
	if name == "gateway" {
		return senmlRecord{"n": "/3303/0/5700", "v": r.reading}
	}
	return senmlRecord{"n": fmt.Sprintf("/dev%d/3303/0/5700", r.instanceOf(name)), "v": r.reading}
}

func (r *rig) sendOf(names ...string) *coap.Message {
	var records []senmlRecord
	for _, name := range names {
		records = append(records, r.newReading(name))
	}
	return r.post("dp", lwm2m.FormatSenMLJSON, senmlPack(records))
}

// content is what a Read of a path gives, nil for nothing.
func (r *rig) content(path string) []byte {
	var records []senmlRecord
	for _, i := range slices.Sorted(maps.Keys(r.sensors)) {
		if at := fmt.Sprintf("25/%d", i); path == "25" || path == at {
			for resource, text := range map[int]string{0: r.sensors[i], 1: fmt.Sprint("dev", i), 3: "</3303/0>"} {
				records = append(records, senmlRecord{"n": fmt.Sprintf("/%s/%d", at, resource), "vs": text})
			}
		} else if strings.HasPrefix(path, fmt.Sprintf("dev%d/", i)) {
			records = append(records, r.newReading(r.sensors[i]))
		}
	}
	if records == nil && path != "25" {
		return nil
	}
	return senmlPack(records)
}

// notify reports whether the path is observed.
func (r *rig) notify(path string) bool {
	token, observed := r.observers[path]
	if observed {
		r.mid++
		r.sequence++
		m := &coap.Message{Type: coap.Confirmable, Code: coap.Content, MessageID: r.mid, Token: token, Payload: r.content(path)}
		m.AddUint(coap.OptObserve, r.sequence)
		m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
		r.replies[m.MessageID] = coap.BadRequest // until it is acknowledged
		r.request(m)
	}
	return observed
}

// serve answers the server until that has nothing more to ask.
func (r *rig) serve() {
	for turns := 0; ; turns++ {
		i := slices.IndexFunc(r.sent, func(m coap.Message) bool { return !r.holds || !m.Code.IsRequest() })
		if i < 0 {
			return
		}
		m := r.sent[i]
		switch r.sent = slices.Delete(r.sent, i, i+1); {
		case turns > 10_000:
			r.t.Fatalf("the server asks without end: %q", r.asked[len(r.asked)-10:])
		case m.Code.IsRequest():
			r.answer(&m)
		case m.Type == coap.Acknowledgement:
			r.replies[m.MessageID] = m.Code
		}
	}
}

func (r *rig) answer(m *coap.Message) {
	path, name := m.Path(), ""
	r.asked = append(r.asked, path)
	if prefix, _, _ := strings.Cut(path, "/"); strings.HasPrefix(prefix, "dev") {
		i, _ := strconv.Atoi(prefix[3:])
		name = r.sensors[i]
	}
	a := &coap.Message{Type: coap.Acknowledgement, Code: coap.NotFound, MessageID: m.MessageID, Token: m.Token}
	switch {
	case r.silent[name] == "deaf", r.silent["gateway"] == "deaf":
		return
	case r.silent[name] == "acks":
		a.Code, a.Token = coap.Empty, nil
	case r.refuses[path] != 0:
		a.Code = r.refuses[path]
	case m.Code != coap.GET && name != "":
		_, text, _ := strings.Cut(string(m.Payload), "for")
		a.Code, r.written[name] = coap.Changed, append(r.written[name], "for"+text)
	case m.Accept() == lwm2m.FormatLink: // a Discover
		a.Code, a.Payload = coap.Content, fmt.Appendf(nil, "</%[1]s>,</%[1]s/5700>", path)
		a.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatLink))
	case m.Code == coap.GET:
		if a.Payload = r.content(path); a.Payload == nil {
			break
		}
		a.Code = coap.Content
		if observe, has := m.Observe(); has && observe == 0 {
			r.sequence++
			r.observers[path] = m.Token
			a.AddUint(coap.OptObserve, r.sequence)
		}
		a.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	}
	r.receive(a)
}

// wait lets time pass, with ticks and durable timers in their order.
func (r *rig) wait(d time.Duration) {
	for end := r.now.Add(d); ; {
		at, id, key := r.e.Wake(), ids.Endpoint(0), []byte(nil)
		if timers := r.store.classes[wire.ClassTimer]; len(timers) > 0 {
			if first, of, _ := wire.ParseTimerKey(timers[0].Key); at.IsZero() || first.Before(at) {
				at, id, key = first, of, timers[0].Key
			}
		}
		if at.IsZero() || at.After(end) {
			r.now = end
			return
		}
		if at.After(r.now) {
			r.now = at
		}
		if key == nil {
			r.deliver(r.e.id, Tick{})
			continue
		}
		_ = r.store.apply(wire.Write{Kind: wire.Delete, Class: wire.ClassTimer, Key: key})
		r.deliver(id, Deadline{At: at.UnixMilli()})
	}
}

func (r *rig) submit(name, text string) (refusal error) {
	r.deliver(r.idOf(name), &Submit{Text: text, Reply: func(op OperationView, err error) {
		if refusal = err; err == nil {
			r.ops = append(r.ops, op.ID)
		}
	}})
	return refusal
}

func (r *rig) placeOf(name string) *history.Place {
	return &history.Place{State: r.store, Device: r.idOf(name).Object()}
}

// readings are the stored ones of a device, in the order of their times.
func (r *rig) readings(name string) (list []int) {
	for p, err := range r.placeOf(name).Points(0, r.now.Add(time.Hour).UnixMilli(), false, nil) {
		r.expectNoError(err)
		value, _ := strconv.Atoi(p.Values[0].String())
		list = append(list, value)
	}
	return list
}

func (r *rig) alarms(name string) (types []string) {
	list, err := r.placeOf(name).Alarms()
	r.expectNoError(err)
	for _, a := range list {
		types = append(types, strings.TrimPrefix(strings.TrimPrefix(a.Type, "dormouse_"), "c8y_"))
	}
	return types
}

// events are those about end devices.
func (r *rig) events(name string) (types []string) {
	for e, err := range r.placeOf(name).Reports(0, r.now.Add(time.Hour).UnixMilli(), false) {
		if r.expectNoError(err); e.Event != nil && e.Event.Type == gatewaywork.EventAssumed {
			types = append(types, "assumed")
		}
	}
	return types
}

func (r *rig) waiting() int {
	list, err := gateway.Records{Store: r.store, Gateway: r.e.id}.Waiting()
	r.expectNoError(err)
	return len(list)
}
