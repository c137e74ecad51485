package endpoint

import (
	"bytes"
	"errors"
	"net/netip"
	"slices"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/actors/operations"
	"dormouse/codec/cbor"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/testkit/seedtest"
)

// sortedStore is a State of one shard whose scans cost what they read. It counts that, and can
// fail for a class.
type sortedStore struct {
	classes [256][]wire.Write
	work    int // a look-up counts 10, a record 1, and each 64 bytes of its value 1
	reads   int
	broken  wire.Class
}

var errDisk = errors.New("the disk fails")

func (s *sortedStore) search(c wire.Class, key []byte) (int, bool) {
	return slices.BinarySearchFunc(s.classes[c], key, func(w wire.Write, key []byte) int { return bytes.Compare(w.Key, key) })
}

func (s *sortedStore) apply(w wire.Write) error {
	w.Key, w.Value = bytes.Clone(w.Key), bytes.Clone(w.Value)
	s.work += 1 + len(w.Value)/64
	records := &s.classes[w.Class]
	switch at, found := s.search(w.Class, w.Key); {
	case w.Kind == wire.DeleteRange:
		end, _ := s.search(w.Class, w.Value)
		*records = slices.Delete(*records, at, end)
	case w.Kind == wire.Delete && found:
		*records = slices.Delete(*records, at, at+1)
	case w.Kind == wire.Put && found:
		(*records)[at] = w
	case w.Kind == wire.Put:
		*records = slices.Insert(*records, at, w)
	}
	return nil
}

func (s *sortedStore) Get(_ ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	s.reads++
	if s.work += 10; c == s.broken {
		return nil, false, errDisk
	}
	if at, found := s.search(c, key); found {
		return append(dst, s.classes[c][at].Value...), true, nil
	}
	return nil, false, nil
}

func (s *sortedStore) Scan(_ ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	s.reads++
	if s.work += 10; c == s.broken {
		return errDisk
	}
	start, _ := s.search(c, from)
	end := len(s.classes[c])
	if to != nil {
		end, _ = s.search(c, to)
	}
	for i := range end - start {
		w := s.classes[c][start+i]
		if reverse {
			w = s.classes[c][end-1-i]
		}
		if s.work += 1 + len(w.Value)/64; !f(w.Key, w.Value) {
			break
		}
	}
	return nil
}

// meter is a registered device with one mapped temperature, its endpoint and its store.
type meter struct {
	t     testing.TB
	store *sortedStore
	env   *Env
	e     *Endpoint
	now   time.Time
	mid   uint16

	sent    []coap.Message // by the server, since the last call of answers
	notices []NoticeKind
	logged  []changelog.Change
	turn    int // the most work of the store in one event
}

const (
	measured    = `"measurement":{"type":"t","series":"a.b"}`
	allMappings = measured + `,"event":{"type":"e","text":"E"},"customActions":[{"decoder":"d"}],` +
		`"alarm":{"type":"hot","severity":"MAJOR","status":"ACTIVE","text":"Hot","when":{"type":"number","rule":"greater","value":0}}`
)

var temperaturePath = lwm2m.NewPath(3303, 0, 5700)

func newMeter(t testing.TB, mapping string) *meter {
	objects := model.Core().Objects()
	o := objects[slices.IndexFunc(objects, func(o *model.Object) bool { return o.Name == "Temperature" })]
	mappings, err := devicetype.ParseMappings([]byte(`{"5700":{`+mapping+`}}`), o)
	if err != nil {
		t.Fatal(err)
	}
	set := devicetype.NewSet(nil, &devicetype.Uploads{Objects: []*model.Object{o}, Mappings: map[devicetype.Key]devicetype.Mappings{devicetype.KeyOf(o): mappings}})
	m := &meter{t: t, store: &sortedStore{}, now: time.Date(2026, 11, 1, 12, 0, 0, 0, time.UTC)}
	m.env = &Env{
		Config: Config{AcceptUnknown: true, RequestTimeout: time.Minute, MaxRequestTimeout: time.Minute, MaxPending: 2, MaxQueued: 5},
		State:  m.store, Shards: 1, Model: model.Core(), Random: seedtest.Rand(t).Uint32, Full: func() bool { return false },
		Protocols: func(string) *devicetype.Set { return set },
	}
	m.restart()
	m.register("</3303/0>")
	m.answers()
	return m
}

func (m *meter) register(links string, queries ...string) {
	request := m.post("rd", lwm2m.FormatLink, []byte(links))
	for _, query := range append([]string{"ep=" + testName, "lwm2m=1.1"}, queries...) {
		request.Add(coap.OptUriQuery, []byte(query))
	}
	m.receive(request)
}

func (m *meter) restart() {
	shard, err := NewShard(m.env, 0)
	if err == nil {
		m.e, err = LoadFrom(shard, m.env.Key.Endpoint(testName))
	}
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *meter) handle(ev Event) {
	var fx Effects
	before := m.store.work
	m.now = m.now.Add(time.Millisecond)
	handleEvent(m.e, m.now, ev, &fx)
	_ = fx.Batch.Each(m.store.apply)
	_ = changelog.EachAppended(&fx.Batch, func(_ string, c changelog.Change) { m.logged = append(m.logged, c) })
	fx.Committed()
	m.turn = max(m.turn, m.store.work-before)
	for _, s := range fx.Sends {
		var sent coap.Message
		if err := coap.Parse(s.Payload, &sent); err != nil {
			m.t.Fatal(err)
		}
		m.sent = append(m.sent, sent)
	}
	for _, reply := range fx.Replies {
		reply(nil)
	}
	for _, n := range fx.Notices {
		m.notices = append(m.notices, n.Kind)
	}
}

func (m *meter) post(path string, f lwm2m.Format, payload []byte) *coap.Message {
	m.mid++
	request := &coap.Message{Type: coap.Confirmable, Code: coap.POST, MessageID: m.mid, Payload: payload}
	request.Add(coap.OptUriPath, []byte(path))
	request.AddUint(coap.OptContentFormat, uint32(f))
	return request
}

func (m *meter) receive(message *coap.Message) {
	m.handle(&Datagram{Path: wire.ReturnPath{Peer: netip.MustParseAddrPort("[2001:db8::1]:1")}, Message: *message})
}

// answers lists the codes that the server has sent since the last call.
func (m *meter) answers() (codes string) {
	for _, sent := range m.sent {
		codes += sent.Code.String() + " "
	}
	m.sent = nil
	return codes
}

func (m *meter) storeBacklog() {
	for m.e.backlog != nil {
		m.handle(Tick{})
	}
}

// send uploads a pack, and fails unless that is confirmed once.
func (m *meter) send(pack []byte) {
	m.t.Helper()
	m.receive(m.post("dp", lwm2m.FormatSenMLCBOR, pack))
	if m.storeBacklog(); m.answers() != "2.04 " {
		m.t.Fatal("the Send is not confirmed once")
	}
}

// pack is count readings in random order: the last one at a time, the others each a step earlier.
func (m *meter) pack(count int, last time.Time, step time.Duration) []byte {
	const baseName, baseTime, value, at = -2, -3, 2, 6 // labels of RFC 8428 section 6
	pack := cbor.AppendMap(cbor.AppendArray(nil, count+1), 2)
	pack = cbor.AppendText(cbor.AppendInt(pack, baseName), temperaturePath.String())
	pack = cbor.AppendInt(cbor.AppendInt(pack, baseTime), last.Unix())
	for _, i := range seedtest.Rand(m.t).Perm(count) {
		pack = cbor.AppendInt(cbor.AppendInt(cbor.AppendMap(pack, 2), value), int64((i%2*2-1)*(i+1))) // every other one is too hot
		pack = cbor.AppendInt(cbor.AppendInt(pack, at), -int64(i)*int64(step/time.Second))
	}
	return pack
}

type counts struct{ measurements, events, clearedAlarms int }

func (m *meter) place() *history.Place {
	return &history.Place{State: m.store, Device: m.e.id.Object()}
}

func (m *meter) stored() (c counts) {
	from, to := m.now.AddDate(-3, 0, 0).UnixMilli(), m.now.AddDate(0, 0, 1).UnixMilli()
	for _, err := range m.place().Points(from, to, false, nil) {
		if c.measurements++; err != nil {
			m.t.Fatal(err)
		}
	}
	for r, err := range m.place().Reports(from, to, false) {
		switch {
		case err != nil:
			m.t.Fatal(err)
		case r.Event != nil:
			c.events++
		case r.Alarm != nil && r.Alarm.Type == "hot":
			c.clearedAlarms++
		}
	}
	return c
}

// ask submits a command, and returns its operation and the device's answer with a pack.
func (m *meter) ask(command string, pack []byte) (ids.Operation, *coap.Message) {
	var id ids.Operation
	m.handle(&Submit{Text: command, Reply: func(op OperationView, _ error) { id = op.ID }})
	request := m.sent[0]
	m.answers()
	answer := &coap.Message{Type: coap.Acknowledgement, Code: coap.Content, MessageID: request.MessageID, Token: request.Token, Payload: pack}
	answer.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLCBOR))
	return id, answer
}

func (m *meter) status(id ids.Operation) operations.Status {
	op, err := m.e.stored(id)
	if err != nil {
		m.t.Fatal(err)
	}
	return op.Status
}
