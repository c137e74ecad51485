package datamodel

import (
	"encoding/json"
	"fmt"
	"net/netip"
	"sync"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/node/app/apptest"
)

// device is the CoAP side of an object. It sends what the steps tell it to.
type device struct {
	*apptest.Client
	clock    int64     // the newest time that it has sent
	sent     []message // which a step may repeat
	sequence uint32    // of its last notification

	mu      sync.Mutex        // guards what follows
	answers map[string][]byte // by path: the answer to the next Read or Observe
	tokens  map[string][]byte // by path: of observations
}

func newDevice(server string, clock int64) (*device, error) {
	d := &device{clock: clock, sequence: 1, answers: map[string][]byte{}, tokens: map[string][]byte{}}
	var err error
	d.Client, err = apptest.Dial(netip.MustParseAddrPort(server), d.answer)
	return d, err
}

// senML encodes values as SenML JSON.
func senML(values []value) []byte {
	type entry struct {
		Name  string  `json:"n"`
		Value float64 `json:"v"`
		Time  int64   `json:"t,omitempty"`
	}
	var pack []entry
	for _, v := range values {
		pack = append(pack, entry{v.path.String(), v.number, v.time / second})
	}
	return []byte(toJSON(pack))
}

func toJSON(v any) string {
	text, err := json.Marshal(v)
	if err != nil {
		panic(err)
	}
	return string(text)
}

func (d *device) register(name string) error {
	d.forgetObservations()
	m := d.Registration(name)
	m.Payload = fmt.Appendf(nil, `</>;rt="oma.lwm2m";ct=110,</1/0>,</%d/0>,</%[1]d/1>,</%[1]d/2>`, objectID)
	return d.expect(m, coap.Created)
}

func (d *device) expect(m *coap.Message, code coap.Code) error {
	a, err := d.Exchange(m)
	if err == nil && (a.Code != code || a.Type == coap.Reset) {
		err = fmt.Errorf("the device got %s %s %s, not %s", a.Type, a.Code, a.Payload, code)
	}
	return err
}

// send makes a Send, in blocks of 1024 bytes if it is longer (RFC 7959 section 2.2).
func (d *device) send(values []value) error {
	const size, exponent, more = 1024, 6, 8
	payload := senML(values)
	for block := uint32(0); ; block++ {
		m := d.New(coap.Confirmable, coap.POST, "dp")
		m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
		if len(payload) <= size {
			if m.Payload = payload; block > 0 {
				m.AddUint(coap.OptBlock1, block<<4|exponent)
			}
			return d.expect(m, coap.Changed)
		}
		m.AddUint(coap.OptBlock1, block<<4|more|exponent)
		m.Payload, payload = payload[:size], payload[size:]
		if err := d.expect(m, coap.Continue); err != nil {
			return err
		}
	}
}

// notify sends a confirmable notification of an observation.
func (d *device) notify(token []byte, values []value) error {
	d.sequence++
	m := d.New(coap.Confirmable, coap.Content, "")
	m.Token, m.Payload = token, senML(values)
	m.AddUint(coap.OptObserve, d.sequence)
	m.AddUint(coap.OptContentFormat, uint32(lwm2m.FormatSenMLJSON))
	return d.expect(m, coap.Empty)
}

// token returns that of the observation of a path, or nil.
func (d *device) token(path string) []byte {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.tokens[path]
}

func (d *device) forgetObservations() {
	d.mu.Lock()
	defer d.mu.Unlock()
	clear(d.tokens)
}

// prepareAnswer sets the values for the next request of a path.
func (d *device) prepareAnswer(path string, values []value) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.answers[path] = senML(values)
}

// answer serves a prepared answer once. Any other request gets 4.04, so that the node has no
// value that the model lacks.
func (d *device) answer(m *coap.Message) exchange.Answer {
	d.mu.Lock()
	defer d.mu.Unlock()
	path := "/" + m.Path()
	observe, given := m.Observe()
	payload := d.answers[path]
	if payload == nil || m.Code != coap.GET || observe != 0 {
		return exchange.Answer{Code: coap.NotFound, Format: lwm2m.FormatNone}
	}
	delete(d.answers, path)
	a := exchange.Answer{Code: coap.Content, Format: lwm2m.FormatSenMLJSON, Payload: payload}
	if given {
		d.tokens[path] = m.Token
		a.Options = append(a.Options, coap.Option{ID: coap.OptObserve, Value: []byte{1}})
	}
	return a
}
