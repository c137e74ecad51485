package trace

import (
	"encoding/json"
	"strings"
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

func TestWhat(t *testing.T) {
	with := func(code coap.Code, path string, change func(*coap.Message)) *coap.Message {
		m := &coap.Message{Code: code}
		m.AddPath(path)
		if change != nil {
			change(m)
		}
		return m
	}
	observe := func(v uint32) func(*coap.Message) { return func(m *coap.Message) { m.AddUint(coap.OptObserve, v) } }
	for want, m := range map[string]*coap.Message{
		"Register": with(coap.POST, "rd", nil), "Update": with(coap.POST, "rd/x", nil), "De-register": with(coap.DELETE, "rd/x", nil),
		"Send": with(coap.POST, "dp", nil), "Bootstrap-Request": with(coap.POST, "bs", nil), "Request 0.01 /x": with(coap.GET, "x", nil), "Notify": {Code: coap.Content}, "Ping": {},
	} {
		if got := operationName(m, true); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
	for want, m := range map[string]*coap.Message{
		"Read": with(coap.GET, "3/0", nil), "Observe": with(coap.GET, "3/0", observe(0)), "Cancel Observation": with(coap.GET, "3/0", observe(1)),
		"Discover":       with(coap.GET, "3", func(m *coap.Message) { m.AddUint(coap.OptAccept, uint32(lwm2m.FormatLink)) }),
		"Read-Composite": with(coap.FETCH, "", nil), "Observe-Composite": with(coap.FETCH, "", observe(0)), "Write-Composite": with(coap.IPATCH, "", nil),
		"Write":            with(coap.PUT, "3/0/14", func(m *coap.Message) { m.Payload = []byte("1") }),
		"Write-Attributes": with(coap.PUT, "3/0/9", func(m *coap.Message) { m.AddString(coap.OptUriQuery, "pmin=1") }),
		"Execute":          with(coap.POST, "lwm2m/3/0/4", nil), "Create": with(coap.POST, "3303", nil), "Delete": with(coap.DELETE, "3303/1", nil), "Ping": {},
	} {
		if got := operationName(m, false); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestExplain(t *testing.T) {
	k := newTalk(t, MaxBytes)
	register := coap.Message{Code: coap.POST, MessageID: 1, Token: []byte("t"), Payload: []byte("</3/0>")}
	register.AddPath("rd")
	register.AddString(coap.OptUriQuery, "ep=devkit-07")
	register.AddString(coap.OptUriQuery, "lt=")
	k.says(true, register)
	k.now = k.now.Add(6*time.Millisecond - time.Second)
	k.says(false, coap.Message{Type: coap.Acknowledgement, Code: coap.BadRequest, MessageID: 1, Token: []byte("t"), Payload: []byte("lt is empty")})
	k.says(false, get(2, "u"))
	k.says(false, get(2, "u"))
	k.says(true, text(coap.Acknowledgement, 2, "u"))
	_, list, _ := k.Of(1, 1, 0, 10)
	for i, want := range []string{
		`{"id":"1793534402006000","time":"2026-11-01T12:00:02.006Z","from":"server","secure":false,"what":"Read","path":"/3/0/9","code":"2.05","answer":"Content","sent":2,"bytes":11,"answerBytes":8,"duration":2000,` +
			`"values":[{"path":"/3/0/9","name":"Battery Level","value":"7","unit":"%"}],"messages":[{"time":"2026-11-01T12:00:02.006Z","from":"server","bytes":11,"parts":[{"bytes":"4101000275","text":"CON GET, message 2, token 75"},` +
			`{"bytes":"b133","text":"Uri-Path: 3"},{"bytes":"0130","text":"Uri-Path: 0"},{"bytes":"0139","text":"Uri-Path: 9"}]}`,
		`{"id":"1793534401000000","time":"2026-11-01T12:00:01.000Z","from":"device","secure":false,"what":"Register","detail":"ep=devkit-07, lt=","code":"4.00","answer":"Bad Request","cause":"The server rejected the request: lt is empty.","sent":1`,
	} {
		got, err := json.Marshal(Explain(&list[i], model.Core()))
		if err != nil || !strings.HasPrefix(string(got), want) {
			t.Errorf("%s\nwant %s, %v", got, want, err)
		}
	}
}

func TestCauses(t *testing.T) {
	update := &coap.Message{Code: coap.POST}
	update.AddPath("rd/x")
	for _, c := range []struct {
		answer coap.Message
		device bool
		want   string
	}{
		{coap.Message{Code: coap.Changed}, false, ""},
		{coap.Message{Code: coap.NotFound}, false, "must register again"},
		{coap.Message{Code: coap.NotFound}, true, "no such object"},
		{coap.Message{Code: coap.InternalServerError, Payload: []byte("flash busy")}, true, `internal error occurred on the device. The device's diagnostic message: "flash busy"`},
		{coap.Message{Code: 4<<5 | 30, Payload: []byte("\xff")}, true, ""},
	} {
		if got := cause(update, &c.answer, c.device); !strings.Contains(got, c.want) || c.want == "" && got != "" {
			t.Errorf("%s, %v: %q", c.answer.Code, c.device, got)
		}
	}
}

// FuzzExplain: any bytes can be told, and all of them are.
func FuzzExplain(f *testing.F) {
	f.Add([]byte("\x41\x01\x00\x02u\xb13\x010\x019\xff5"), true)
	f.Add([]byte("\x41\x01\x00\x02u\xe1\x00"), false)
	f.Fuzz(func(t *testing.T, raw []byte, device bool) {
		b := NewBook(MaxBytes)
		b.Add(1, 1, Blank(&Message{At: noon, Device: device, Raw: raw}, model.Core()))
		_, list, _ := b.Of(1, 1, 0, 1)
		e := Explain(&list[0], model.Core())
		n := 0
		for _, p := range e.Messages[0].Parts {
			n += len(p.Hex) / 2
		}
		if n != len(raw) {
			t.Errorf("%x: %d bytes are told of", raw, n)
		}
		Capture("x", list)
	})
}

func TestEventsNameTheirProtocol(t *testing.T) {
	for want, x := range map[string]Exchange{
		"DTLS": {Event: "handshake", Secure: true},
		"TLS":  {Event: "session ended by its peer", Secure: true, TCP: true},
		"TCP":  {Event: "connection closed", TCP: true},
	} {
		if e := Explain(&x, nil); e.What != want || e.Detail != x.Event || e.TCP != x.TCP {
			t.Errorf("an event of %s is explained as %+v", want, e)
		}
	}
}
