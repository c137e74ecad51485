package trace

import (
	"cmp"
	"encoding/hex"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Explained is the human-readable description of a CoAP exchange, as returned by the API.
type Explained struct {
	ID        string  `json:"id"` // the exchange's number, as accepted by the after= parameter
	Time      string  `json:"time"`
	From      string  `json:"from"` // the side that started the exchange: "device" or "server"
	Secure    bool    `json:"secure"`
	TCP       bool    `json:"tcp,omitempty"`    // true for a connection over TCP or TLS
	What      string  `json:"what"`             // Register, Read, Notify, DTLS, …
	Path      string  `json:"path,omitempty"`   // the LwM2M paths concerned, separated by spaces
	Detail    string  `json:"detail,omitempty"` // the request's query parameters and block number, or the event's text
	Code      string  `json:"code,omitempty"`   // the response code, such as 2.05
	Answer    string  `json:"answer,omitempty"` // the name of the response code
	Cause     string  `json:"cause,omitempty"`  // the likely cause of an error response
	Sent      int     `json:"sent"`             // the number of transmissions of the first message
	Bytes     int     `json:"bytes"`            // the size of the first message
	Answered  int     `json:"answerBytes,omitempty"`
	Duration  *int64  `json:"duration,omitempty"` // milliseconds until the response; nil without a response
	Operation string  `json:"operationId,omitempty"`
	Blanked   bool    `json:"blanked,omitempty"` // true if secrets were redacted
	Values    []Named `json:"values,omitempty"`
	Messages  []Shown `json:"messages,omitempty"`
}

// Named is a resource value decoded from a recorded message, with the resource's name and unit.
type Named struct {
	Path  string `json:"path"`
	Name  string `json:"name,omitempty"` // the resource's name
	Value string `json:"value"`
	Unit  string `json:"unit,omitempty"`
}

// Shown is a recorded CoAP message, split into parts that each explain some of its bytes.
type Shown struct {
	Time  string `json:"time"`
	From  string `json:"from"`
	Bytes int    `json:"bytes"`
	Parts []Part `json:"parts"`
}

// Part is a section of a CoAP message, such as the header or an option, as hexadecimal bytes with an
// explanation.
type Part struct {
	Hex  string `json:"bytes"`
	Text string `json:"text"`
}

func stamp(t time.Time) string { return t.UTC().Format("2006-01-02T15:04:05.000Z") }

func side(device bool) string {
	if device {
		return "device"
	}
	return "server"
}

// Explain returns a human-readable description of the exchange x. registry provides the device's object
// definitions, which are used to decode and name the values.
func Explain(x *Exchange, registry *model.Registry) Explained {
	e := Explained{
		ID: strconv.FormatUint(x.Number, 10), Time: stamp(x.At), From: "device", Secure: x.Secure, TCP: x.TCP,
		Path: x.About, Blanked: x.Blanked,
	}
	if x.Operation != 0 {
		e.Operation = x.Operation.String()
	}
	if len(x.Said) == 0 {
		e.What = x.protocol()
		e.Detail = x.Event
		return e
	}
	var first, answer coap.Message
	_ = coap.Parse(x.Said[0].Raw, &first) // on error, describe the part that could be parsed
	e.From = side(x.Said[0].Device)
	e.Bytes = len(x.Said[0].Raw)
	e.Sent = x.repetitions()
	e.What = operationName(&first, x.Said[0].Device)
	e.Detail = detail(&first)
	if x.Bootstrap && !x.Said[0].Device {
		e.What = "Bootstrap-" + e.What
		if first.Path() == "bs" {
			e.What = "Bootstrap-Finish"
		}
	}
	e.Values = values(x, &first, registry)
	if a := x.answer(); a != nil {
		_ = coap.Parse(a.Raw, &answer)
		took := a.At.Sub(x.At).Milliseconds()
		e.Answered = len(a.Raw)
		e.Duration = &took
		e.Code = answer.Code.String()
		e.Answer = codeNames[answer.Code]
		e.Cause = cause(&first, &answer, a.Device)
		if e.What == "Bootstrap-Finish" && answer.Code == coap.NotAcceptable {
			e.Cause = "The device rejected the configuration that it received during bootstrap as inconsistent."
		}
		if location := answer.LocationPath(); location != "" {
			e.Answer += " /" + location
		}
		e.Values = append(e.Values, values(x, &answer, registry)...)
	} else if first.Code.IsResponse() {
		e.Code = first.Code.String()
		e.Answer = codeNames[first.Code]
	}
	for i := range x.Said {
		e.Messages = append(e.Messages, explainDatagram(&x.Said[i]))
	}
	return e
}

// repetitions returns the number of times that the exchange's first message was transmitted, including
// retransmissions.
func (x *Exchange) repetitions() (n int) {
	for i := range x.Said {
		if x.Said[i].Device == x.Said[0].Device && string(x.Said[i].Raw) == string(x.Said[0].Raw) {
			n++
		}
	}
	return n + x.Unkept
}

// values decodes the resource values in the payload of m, a message of the exchange x. It returns nil
// if the payload has no values or cannot be decoded.
func values(x *Exchange, m *coap.Message, registry *model.Registry) (list []Named) {
	if len(m.Payload) == 0 || !carriesValues(m) || inBlocks(m) {
		return nil
	}
	found, err := content.Decode(m.ContentFormat(), baseOf(x.paths()), m.Payload, content.Options{Types: registry.Types(nil), Root: x.Root, Answer: x.Said[0].Device || m.Code.IsResponse()})
	if err != nil {
		return nil
	}
	for _, n := range found {
		if n.Path.Len() < 3 {
			continue
		}
		v := Named{Path: n.Path.String(), Value: n.Value.String()}
		if r := registry.Resource(n.Path.Object(), lwm2m.Version{}, n.Path.Resource()); r != nil {
			v.Name = r.Name
			v.Unit = r.Units
		}
		list = append(list, v)
	}
	return list
}

// operationName returns the name of the LwM2M operation that the message m represents, such as "Read" or
// "Notify". device is true if the device sent the message.
func operationName(m *coap.Message, device bool) string {
	switch {
	case m.Code == coap.Empty:
		return "Ping"
	case m.Code.IsResponse():
		return "Notify"
	case device:
		return deviceOperationName(m)
	}
	path, named := pathOf(m)
	observe, observes := m.Observe()
	switch m.Code {
	case coap.GET, coap.FETCH:
		return readOperationName(m, observe, observes)
	case coap.PUT:
		if len(m.Queries()) > 0 && len(m.Payload) == 0 {
			return "Write-Attributes"
		}
		return "Write"
	case coap.POST:
		switch {
		case named && path.Len() == 1:
			return "Create"
		case named && path.Len() == 2:
			return "Write"
		}
		return "Execute"
	case coap.DELETE:
		return "Delete"
	case coap.IPATCH:
		return "Write-Composite"
	}
	return "Request " + m.Code.String()
}

// readOperationName returns the name of the LwM2M operation for a GET or FETCH request. The argument observes is true
// if the request has an Observe option, and the argument observe is that option's value.
func readOperationName(m *coap.Message, observe uint32, observes bool) string {
	verb := "Read"
	switch {
	case observes && observe == 0:
		verb = "Observe"
	case observes:
		verb = "Cancel Observation"
	case m.Accept() == lwm2m.FormatLink:
		return "Discover"
	}
	if m.Code == coap.FETCH {
		verb += "-Composite"
	}
	return verb
}

// deviceOperationName returns the name of the LwM2M operation for a request sent by a device, such as "Register" or
// "Send".
func deviceOperationName(m *coap.Message) string {
	first, second, _ := m.Segments()
	switch to := string(first); {
	case to == "rd" && m.Code == coap.POST && len(second) == 0:
		return "Register"
	case to == "rd" && m.Code == coap.POST:
		return "Update"
	case to == "rd" && m.Code == coap.DELETE:
		return "De-register"
	case to == "dp":
		return "Send"
	case to == "bspack":
		return "Bootstrap-Pack-Request"
	case to == "bs":
		return "Bootstrap-Request"
	}
	return "Request " + m.Code.String() + " /" + m.Path()
}

// detail returns the request's query parameters and block numbers as a comma-separated text.
func detail(m *coap.Message) string {
	texts := m.Queries()
	for _, option := range []coap.OptionID{coap.OptBlock1, coap.OptBlock2} {
		if b, found, err := m.Block(option); found && err == nil && (b.Num > 0 || b.More) {
			texts = append(texts, "block "+strconv.Itoa(int(b.Num)+1))
		}
	}
	return strings.Join(texts, ", ")
}

// explainDatagram splits a datagram into its CoAP header, options and payload, and explains each part.
func explainDatagram(d *Datagram) Shown {
	s := Shown{Time: stamp(d.At), From: side(d.Device), Bytes: len(d.Raw)}
	h, ok := headerOf(d.Raw)
	if !ok {
		s.Parts = []Part{{hex.EncodeToString(d.Raw), "This is not a valid CoAP message."}}
		return s
	}
	text := h.kind.String() + " " + cmp.Or(methodNames[h.code], CodeText(h.code)) + ", message " + strconv.Itoa(int(h.id))
	if len(h.token) > 0 {
		text += ", token " + hex.EncodeToString(h.token)
	}
	at := 4 + len(h.token)
	s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[:at]), text})
	number := 0
	for at < len(d.Raw) && d.Raw[at] != 0xff {
		id, value, n, ok := option(d.Raw[at:], number)
		if !ok {
			s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at:]), "This is not a valid CoAP option."})
			return s
		}
		s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at : at+n]), optionText(coap.OptionID(id), value)})
		number = id
		at += n
	}
	if at < len(d.Raw) {
		s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at:]), payloadText(d.Raw[at+1:])})
	}
	return s
}

// payloadText describes a payload by its content if it is printable text, and otherwise by its length.
func payloadText(b []byte) string {
	if _, text := lwm2m.Opaque(b).Likely(); text != "" {
		return "Payload: " + text
	}
	return "Payload of " + strconv.Itoa(len(b)) + " bytes"
}
