package est

import (
	"bytes"
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newRequest returns a certificate request with a new key, in DER.
func newRequest(curve elliptic.Curve, template x509.CertificateRequest) []byte {
	return must(x509.CreateCertificateRequest(rand.Reader, &template, must(ecdsa.GenerateKey(curve, rand.Reader))))
}

// echoIssuer answers with the request itself in place of a certificate.
type echoIssuer struct {
	enrolled int
	err      error
}

func (e *echoIssuer) Authority(context.Context, *endpoint.ESTRequest) (*x509.Certificate, error) {
	return &x509.Certificate{Raw: []byte{5, 0}}, e.err
}

func (e *echoIssuer) ServerCAs() ([]*x509.Certificate, error) {
	return []*x509.Certificate{{Raw: []byte("\x04\x07servers")}}, nil
}

func (e *echoIssuer) Enroll(_ context.Context, _ *endpoint.ESTRequest, r *x509.CertificateRequest) (*x509.Certificate, error) {
	e.enrolled++
	return &x509.Certificate{Raw: r.Raw}, e.err
}

// testDevice talks to a Server without its workers.
type testDevice struct {
	session endpoint.ESTRequest
	server  *Server
	answers [][]byte
	mid     uint16
}

func newTestDevice(issuer Issuer) *testDevice {
	d := &testDevice{session: endpoint.ESTRequest{Endpoint: 1}}
	d.server = NewServer(issuer, func(_ ids.Endpoint, a *endpoint.ESTAnswer) { d.answers = append(d.answers, a.Message) }, slog.New(slog.DiscardHandler))
	return d
}

func (d *testDevice) message(code coap.Code, path string, payload []byte) *coap.Message {
	d.mid++
	m := &coap.Message{Code: code, MessageID: d.mid, Payload: payload}
	m.AddPath(path)
	return m
}

func (d *testDevice) ask(m *coap.Message) (answer coap.Message) {
	r := d.session
	r.Message = m.Clone()
	d.server.serve(context.Background(), r)
	if err := coap.Parse(d.answers[len(d.answers)-1], &answer); err != nil {
		panic(err)
	}
	return answer
}

// Every message is sent twice, as after a lost answer.
func TestEnrolmentInBlocks(t *testing.T) {
	for szx := range uint8(5) {
		issuer, size := new(echoIssuer), 16<<szx
		d, request := newTestDevice(issuer), newRequest(elliptic.P256(), x509.CertificateRequest{DNSNames: []string{strings.Repeat("a", 60), "b"}})
		ask := func(option coap.OptionID, b coap.Block, payload []byte) coap.Message {
			m := d.message(coap.POST, root+"sen", payload)
			m.AddUint(coap.OptAccept, uint32(formatCertificate))
			m.AddBlock(option, b)
			d.ask(m)
			return d.ask(m)
		}
		var answer coap.Message
		for at := 0; at < len(request); at += size {
			end := min(at+size, len(request))
			answer = ask(coap.OptBlock1, coap.Block{Num: uint32(at / size), More: end < len(request), SZX: szx}, request[at:end])
		}
		got := bytes.Clone(answer.Payload)
		for b, _, _ := answer.Block(coap.OptBlock2); b.More; b, _, _ = answer.Block(coap.OptBlock2) {
			if answer.Code != coap.Changed || len(answer.Payload) != size {
				t.Fatalf("blocks of %d: %s with %d bytes", size, answer.Code, len(answer.Payload))
			}
			answer = ask(coap.OptBlock2, coap.Block{Num: b.Num + 1, SZX: szx}, nil)
			got = append(got, answer.Payload...)
		}
		if !bytes.Equal(got, request) || issuer.enrolled != 1 || answer.ContentFormat() != formatCertificate {
			t.Errorf("blocks of %d: %d of %d bytes in format %d, after %d enrolments", size, len(got), len(request), answer.ContentFormat(), issuer.enrolled)
		}

		d.session.Proof = []byte("of another session")
		if answer := ask(coap.OptBlock2, coap.Block{Num: 1, SZX: szx}, nil); answer.Code != coap.RequestEntityIncomplete {
			t.Errorf("another session gets %s for a further block", answer.Code)
		}
	}
}

func TestAnswers(t *testing.T) {
	good := newRequest(elliptic.P256(), x509.CertificateRequest{})
	forged := bytes.Clone(good)
	forged[len(forged)-1]++
	for _, c := range []struct {
		code    coap.Code
		path    string
		option  coap.OptionID
		value   lwm2m.Format
		payload []byte
		err     error
		want    coap.Code
		has     string
	}{
		{code: coap.GET, path: root + "crts", want: coap.Content, has: "\x2a\x86\x48\x86\xf7\x0d\x01\x07\x02"},
		{code: coap.GET, path: root + "crts", want: coap.Content, has: "\x04\x07servers\x05\x00"},
		{code: coap.POST, path: root + "sren", payload: good, option: coap.OptContentFormat, value: formatRequest, want: coap.Changed, has: string(good)},
		{code: coap.GET, path: discoveryPath, want: coap.Content, has: `</.well-known/est/sren>;rt="ace.est.sren";ct="281 287"`},
		{code: coap.GET, path: root + "sen", want: coap.MethodNotAllowed},
		{code: coap.POST, path: root + "skg", payload: good, want: coap.NotFound},
		{code: coap.GET, path: root + "crts", option: coap.OptAccept, value: 50, want: coap.NotAcceptable},
		{code: coap.POST, path: root + "sen", payload: good, option: coap.OptContentFormat, value: 42, want: coap.UnsupportedContentFormat},
		{code: coap.POST, path: root + "sen", want: coap.BadRequest, has: "empty"},
		{code: coap.POST, path: root + "sen", payload: forged, want: coap.BadRequest, has: "signature does not match its public key"},
		{code: coap.POST, path: root + "sen", payload: newRequest(elliptic.P384(), x509.CertificateRequest{}), want: coap.BadRequest, has: "P-256"},
		{code: coap.POST, path: root + "sen", payload: make([]byte, maxRequest+1), want: coap.RequestEntityTooLarge},
		{code: coap.POST, path: root + "sen", payload: good, err: &Refusal{"no"}, want: coap.Forbidden, has: "no"},
		{code: coap.POST, path: root + "sen", payload: good, err: errors.New("no leader"), want: coap.ServiceUnavailable},
	} {
		d := newTestDevice(&echoIssuer{err: c.err})
		m := d.message(c.code, c.path, c.payload)
		if c.option != 0 {
			m.AddUint(c.option, uint32(c.value))
		}
		if got := d.ask(m); got.Code != c.want || !strings.Contains(string(got.Payload), c.has) {
			t.Errorf("%s %s: %s %q, want %s", c.code, c.path, got.Code, got.Payload, c.want)
		}
	}
}

// A repeated answer may still wait in the endpoint's mailbox when the server handles further requests.
func TestRepeatedAnswersSurviveLaterRequests(t *testing.T) {
	d := newTestDevice(new(echoIssuer))
	for range 3 * exchange.MaxAnswers {
		m := d.message(coap.GET, root+"sen", nil)
		d.ask(m)
		d.ask(m)
	}
	for pair := range slices.Chunk(d.answers, 2) {
		if !bytes.Equal(pair[0], pair[1]) {
			t.Fatalf("the repeated answer is %x, want %x", pair[1], pair[0])
		}
	}
}

func TestDiscoveryFilters(t *testing.T) {
	for query, want := range map[string]int{"rt=ace.est*": 3, "rt=ace.est.s*": 2, "rt=ace.est.sen": 1, "rt=ace.est": 0} {
		if got := bytes.Count(discover([]string{query}).Payload, []byte("<")); got != want {
			t.Errorf("%s finds %d, want %d", query, got, want)
		}
	}
}

func TestTransfersAreBounded(t *testing.T) {
	s, now := newTestDevice(nil).server, time.Now()
	first := s.transferOf(now, &endpoint.ESTRequest{})
	for i := range 3 * maxTransfers {
		now = now.Add(time.Millisecond)
		s.transferOf(now, &endpoint.ESTRequest{Endpoint: ids.Endpoint(i + 1)})
		if len(s.transfers) > maxTransfers || i%100 == 0 && s.transferOf(now, &endpoint.ESTRequest{}) != first {
			t.Fatalf("%d transfers after %d devices, or a busy device is forgotten", len(s.transfers), i)
		}
	}
}

func FuzzRequest(f *testing.F) {
	d := newTestDevice(new(echoIssuer))
	f.Add(must(d.message(coap.POST, root+"sen", newRequest(elliptic.P256(), x509.CertificateRequest{})).Append(nil)), uint8(2))
	f.Fuzz(func(t *testing.T, datagram []byte, limit uint8) {
		var m coap.Message
		if coap.Parse(datagram, &m) != nil || m.Type != coap.Confirmable {
			return
		}
		d := newTestDevice(new(echoIssuer))
		d.session.MaxMessage = 63 + int(limit)
		if got := d.ask(&m); len(d.answers[0]) > d.session.MaxMessage || !got.Is(m.Token) {
			t.Fatalf("an answer of %d bytes with the token %x", len(d.answers[0]), got.Token)
		}
	})
}
