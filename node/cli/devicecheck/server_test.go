package devicecheck

import (
	"bytes"
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"testing"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/command"
	simulated "dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	attribute "dormouse/codec/query"
	"dormouse/codec/trace"
	"dormouse/internal/testkit/seedtest"
)

// memoryServer is a Server with one simulated device and no socket, so that whole
// runs pass in the time of synctest. node/test/conformance has runs through a real node.
type memoryServer struct {
	t            *testing.T
	device       *simulated.Client
	registration platform.Registration
	book         *trace.Book
	client       *exchange.Client
	mids         exchange.MIDs
	result       *exchange.Result
	sending      trace.Message
	tokens       map[string][]byte // of observations, by their paths

	commands []string
	ignores  func(command string) bool       // the device does not hear it
	spoils   func(*coap.Message) (lost bool) // changes each message of the device

	session  *bootstrap.Session
	secure   bool           // the log and the registration say that the device uses DTLS
	woke     bool           // the device has sent a request since this was cleared
	download *fota.Download // the last one that was served
}

// image is the package that devices get, by push and by pull.
var image = append([]byte("version=2.0\n"), make([]byte, 3000)...)

// Config makes the memoryServer the device's bootstrap server.
func (s *memoryServer) Config(string) (*bootstrap.Config, error) {
	plain := bootstrap.Security{Mode: bootstrap.NoSec}
	return &bootstrap.Config{
		Account: bootstrap.Account{Security: plain},
		Servers: []bootstrap.Server{{URI: "coap://server.example", ShortID: 1, Lifetime: 86400, Security: plain}},
	}, nil
}

func (s *memoryServer) toSession(m *coap.Message) {
	var fx bootstrap.Effects
	s.session.Handle(time.Now(), &bootstrap.Datagram{Message: *m}, &fx)
	for _, send := range fx.Sends {
		s.book.Add(1, 0, trace.Clean{Message: trace.Message{At: time.Now(), Bootstrap: true, Secure: s.secure, Raw: send.Payload}})
		s.receive(s.device.Handle(time.Now(), send.Payload))
	}
}

func newMemoryServer(t *testing.T, o simulated.Options) *memoryServer {
	product, err := simulated.NewProduct(o)
	if err != nil {
		t.Fatal(err)
	}
	s := &memoryServer{
		t: t, device: product.Client("sensor", 1, time.Now()), book: trace.NewBook(trace.MaxBytes),
		tokens: map[string][]byte{}, ignores: func(string) bool { return false }, client: exchange.NewClient(exchange.Params{}),
	}
	s.session = bootstrap.New(&bootstrap.Env{Configs: s, Random: seedtest.Rand(t).Uint32}, 1, "sensor")
	s.spoils = func(*coap.Message) bool { return false }
	if s.catchUp(); o.Bootstrap != "" {
		s.receive(s.device.Tick(s.device.Deadline())) // it registers a moment after its bootstrap
	}
	return s
}

func (s *memoryServer) must(err error) {
	if s.t.Helper(); err != nil {
		s.t.Fatal(err)
	}
}

func (s *memoryServer) Registration() (platform.Registration, error) { return s.registration, nil }

func (s *memoryServer) Messages(n int) (log []trace.Explained, err error) {
	s.catchUp()
	_, exchanges, _ := s.book.Of(1, 0, 0, n)
	for i := range exchanges {
		log = append(log, trace.Explain(&exchanges[i], model.Core()))
	}
	return log, nil
}

func (s *memoryServer) catchUp() {
	s.receive(s.device.Tick(time.Now()))
	if d := s.device.Download(); d != nil && d != s.download {
		s.download = d
		s.receive(s.device.Downloaded(time.Now(), fota.Piece{Of: d, Bytes: image, Last: true}))
	}
}

func (s *memoryServer) Run(ctx context.Context, text string) (Answer, error) {
	s.catchUp()
	lines, err := command.Parse(text)
	s.must(err)
	s.commands = append(s.commands, text)
	s.sending.Operation++
	a := Answer{Operation: s.sending.Operation.String(), Ended: true}
	r := s.request(lines[0])
	if r == nil {
		return a, nil
	}
	s.result, s.client = nil, exchange.NewClient(exchange.Params{})
	s.follow(s.client.Start(time.Now(), r, &s.mids, 0))
	for s.result == nil { // the request waits for the device's next one
		select {
		case <-ctx.Done():
			return Answer{Operation: a.Operation}, nil
		case <-time.After(time.Second):
		}
		s.woke = false
		if s.catchUp(); s.woke && s.client.Repeat() != nil {
			s.send(s.client.Repeat())
		}
	}
	m := s.result.Response
	a.Code, a.Values.PayloadHex = m.Code.String(), hex.EncodeToString(m.Payload)
	if f := m.ContentFormat(); f != lwm2m.FormatNone {
		a.Values.ContentFormat = &f
	}
	return a, nil
}

// request is nil for a command that sends nothing.
func (s *memoryServer) request(l command.Line) *exchange.Request {
	r := &exchange.Request{
		Method: coap.GET, Format: lwm2m.FormatNone, Accept: lwm2m.FormatNone, Observe: exchange.NoObserve,
		Token: fmt.Append(nil, len(s.commands)), Queries: attribute.AppendAttributes(nil, l.Attributes),
	}
	if raw := l.Raw; raw != nil {
		r.Method, r.Path, r.Queries, r.Format, r.Accept, r.Payload = raw.Method, raw.Path, raw.Queries, raw.Format, raw.Accept, raw.Payload
		return r
	}
	root, paths := s.registration.RootPath, fmt.Sprint(l.Paths)
	if l.Verb == command.WriteBinary {
		r.Method, r.Path, r.Format, r.Payload = coap.PUT, root+l.Paths[0].String(), lwm2m.FormatOpaque, image
		return r
	}
	if r.Path = root + l.Paths[0].String(); len(l.Paths) > 1 {
		r.Method, r.Path, r.Format = coap.FETCH, root, lwm2m.FormatSenMLCBOR
		r.Payload, _ = content.AppendPaths(nil, r.Format, l.Paths, content.Options{Root: root})
	}
	if l.Verb != command.CancelObservation {
		r.Observe, s.tokens[paths] = exchange.RegisterObserve, r.Token
		return r
	}
	r.Observe, r.Token = exchange.CancelObserve, s.tokens[paths]
	if delete(s.tokens, paths); l.Passive || r.Token == nil {
		return nil
	}
	return r
}

func (s *memoryServer) follow(out exchange.Out) {
	s.result = out.Result
	for _, m := range out.Send {
		s.send(m)
	}
}

func (s *memoryServer) send(m *coap.Message) {
	raw, err := m.Append(nil)
	s.must(err)
	s.sending.At, s.sending.Raw = time.Now(), raw
	s.book.Add(1, 0, trace.Clean{Message: s.sending})
	if !m.Code.IsRequest() || !s.ignores(s.commands[len(s.commands)-1]) {
		s.receive(s.device.Handle(time.Now(), raw))
	}
}

func (s *memoryServer) receive(datagrams [][]byte) {
	for _, raw := range datagrams {
		m := &coap.Message{}
		if s.must(coap.Parse(raw, m)); s.spoils(m) {
			continue
		}
		raw, _ = m.Append(nil)
		bootstraps := m.Path() == "bs" || s.session.Owns(m.Token)
		s.book.Add(1, 0, trace.Clean{Message: trace.Message{At: time.Now(), Device: true, Bootstrap: bootstraps, Secure: s.secure, Raw: raw}})
		if bootstraps {
			s.toSession(m)
		} else if m.Code.IsRequest() {
			s.serve(m)
		} else if out, mine := s.client.Handle(time.Now(), m, &s.mids); mine {
			s.follow(out)
		} else if !s.observes(m.Token) {
			s.send(exchange.Rst(m))
		}
	}
}

func (s *memoryServer) observes(token []byte) bool {
	for _, each := range s.tokens {
		if bytes.Equal(each, token) {
			return true
		}
	}
	return false
}

func (s *memoryServer) serve(m *coap.Message) {
	reply := exchange.Reply(m, exchange.Answer{Code: coap.Changed}, &s.mids)
	s.woke = true
	if m.Path() == "rd" {
		list, err := link.ParseObjects(m.Payload)
		s.must(err)
		s.registration = platform.Registration{Registered: true, Version: s.device.Version().String(), RootPath: list.Root, Formats: list.Formats}
		if s.registration.QueueMode = slices.Contains(m.Queries(), "Q"); s.secure {
			s.registration.SecurityMode = "PSK"
		}
		for _, o := range list.Objects {
			s.registration.Objects = append(s.registration.Objects, o.Path.String())
		}
		reply.Code = coap.Created
		reply.AddLocation("rd/1")
	}
	s.send(reply)
}
