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

// Explained is an exchange as people read it.
type Explained struct {
	ID        string  `json:"id"` // of the exchange: what after= takes
	Time      string  `json:"time"`
	From      string  `json:"from"` // who began it: device or server
	Secure    bool    `json:"secure"`
	What      string  `json:"what"`             // Register, Read, Notify, DTLS, …
	Path      string  `json:"path,omitempty"`   // of an object, instance or resource; several with blanks between
	Detail    string  `json:"detail,omitempty"` // what the request says beside its path
	Code      string  `json:"code,omitempty"`   // of the answer, such as 2.05
	Answer    string  `json:"answer,omitempty"` // its name
	Cause     string  `json:"cause,omitempty"`  // the likely one of a refusal
	Sent      int     `json:"sent"`             // how often the first message went by
	Bytes     int     `json:"bytes"`            // of it
	Answered  int     `json:"answerBytes,omitempty"`
	Duration  *int64  `json:"duration,omitempty"` // milliseconds to the answer; absent: there is none
	Operation string  `json:"operationId,omitempty"`
	Blanked   bool    `json:"blanked,omitempty"` // secrets were in it, and are not kept
	Values    []Named `json:"values,omitempty"`
	Messages  []Shown `json:"messages,omitempty"`
}

// Named is a value that was said.
type Named struct {
	Path  string `json:"path"`
	Name  string `json:"name,omitempty"` // of the resource
	Value string `json:"value"`
	Unit  string `json:"unit,omitempty"`
}

// Shown is a message with the meaning of its bytes.
type Shown struct {
	Time  string `json:"time"`
	From  string `json:"from"`
	Bytes int    `json:"bytes"`
	Parts []Part `json:"parts"`
}

// Part is some bytes of a message, in hexadecimal digits, and what they mean.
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

// Explain tells an exchange, with the definitions that hold for the device.
func Explain(x *Exchange, registry *model.Registry) Explained {
	e := Explained{ID: strconv.FormatUint(x.Number, 10), Time: stamp(x.At), From: "device", Secure: x.Secure, Path: x.About, Blanked: x.Blanked}
	if x.Operation != 0 {
		e.Operation = x.Operation.String()
	}
	if len(x.Said) == 0 {
		e.What, e.Detail = "DTLS", x.Event
		return e
	}
	var first, answer coap.Message
	_ = coap.Parse(x.Said[0].Raw, &first) // what of it can be read is told
	e.From, e.Bytes, e.Sent = side(x.Said[0].Device), len(x.Said[0].Raw), x.repetitions()
	e.What, e.Detail = what(&first, x.Said[0].Device), detail(&first)
	if x.Bootstrap && !x.Said[0].Device {
		if e.What = "Bootstrap-" + e.What; first.Path() == "bs" {
			e.What = "Bootstrap-Finish"
		}
	}
	e.Values = values(x, &first, registry)
	if a := x.answer(); a != nil {
		_ = coap.Parse(a.Raw, &answer)
		took := a.At.Sub(x.At).Milliseconds()
		e.Answered, e.Duration = len(a.Raw), &took
		e.Code, e.Answer = answer.Code.String(), codeNames[answer.Code]
		e.Cause = cause(&first, &answer, a.Device)
		if e.What == "Bootstrap-Finish" && answer.Code == coap.NotAcceptable {
			e.Cause = "The device finds the configuration inconsistent that bootstrap gave it."
		}
		if location := answer.LocationPath(); location != "" {
			e.Answer += " /" + location
		}
		e.Values = append(e.Values, values(x, &answer, registry)...)
	} else if first.Code.IsResponse() {
		e.Code, e.Answer = first.Code.String(), codeNames[first.Code]
	}
	for i := range x.Said {
		e.Messages = append(e.Messages, shown(&x.Said[i]))
	}
	return e
}

// repetitions is how often the first message went by.
func (x *Exchange) repetitions() (n int) {
	for i := range x.Said {
		if x.Said[i].Device == x.Said[0].Device && string(x.Said[i].Raw) == string(x.Said[0].Raw) {
			n++
		}
	}
	return n + x.Unkept
}

// values are those in a payload that can be read.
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
			v.Name, v.Unit = r.Name, r.Units
		}
		list = append(list, v)
	}
	return list
}

// what is the operation of LwM2M that a message asks for, or is.
func what(m *coap.Message, device bool) string {
	switch {
	case m.Code == coap.Empty:
		return "Ping"
	case m.Code.IsResponse():
		return "Notify"
	case device:
		return asked(m)
	}
	path, named := pathOf(m)
	observe, observes := m.Observe()
	switch m.Code {
	case coap.GET, coap.FETCH:
		return reading(m, observe, observes)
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

func reading(m *coap.Message, observe uint32, observes bool) string {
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

// asked is what a device wants.
func asked(m *coap.Message) string {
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

// detail is what a request says beside its path.
func detail(m *coap.Message) string {
	texts := m.Queries()
	for _, option := range []coap.OptionID{coap.OptBlock1, coap.OptBlock2} {
		if b, found, err := m.Block(option); found && err == nil && (b.Num > 0 || b.More) {
			texts = append(texts, "block "+strconv.Itoa(int(b.Num)+1))
		}
	}
	return strings.Join(texts, ", ")
}

// shown takes a message apart.
func shown(d *Datagram) Shown {
	s := Shown{Time: stamp(d.At), From: side(d.Device), Bytes: len(d.Raw)}
	h, ok := headerOf(d.Raw)
	if !ok {
		s.Parts = []Part{{hex.EncodeToString(d.Raw), "This is no CoAP."}}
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
			s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at:]), "This is no option."})
			return s
		}
		s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at : at+n]), optionText(coap.OptionID(id), value)})
		number, at = id, at+n
	}
	if at < len(d.Raw) {
		s.Parts = append(s.Parts, Part{hex.EncodeToString(d.Raw[at:]), payloadText(d.Raw[at+1:])})
	}
	return s
}

// payloadText is a payload where it is text, else its length.
func payloadText(b []byte) string {
	if _, text := lwm2m.Opaque(b).Likely(); text != "" {
		return "Payload: " + text
	}
	return "Payload of " + strconv.Itoa(len(b)) + " bytes"
}
