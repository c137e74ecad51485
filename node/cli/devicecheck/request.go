package devicecheck

import (
	"cmp"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/trace"
)

// request is the JSON argument of the "coap" command, which sends a raw CoAP request to the device.
type request struct {
	Method  string        `json:"method"`
	URI     string        `json:"uri"`
	Format  *lwm2m.Format `json:"contentFormat,omitempty"`
	Accept  *lwm2m.Format `json:"accept,omitempty"`
	Payload string        `json:"payloadHex,omitempty"`
}

func (t *test) send(r request) Answer {
	step := r.Method + " " + r.URI
	if f := cmp.Or(r.Format, r.Accept); f != nil {
		step += " as " + f.String()
	}
	return t.command(step, t.coapCommand(r))
}

func (t *test) coapCommand(r request) string {
	r.URI = t.content().Root + r.URI
	text, err := json.Marshal(r)
	t.abort(err)
	return "coap " + string(text)
}

func (a Answer) is(codes ...coap.Code) bool {
	return slices.ContainsFunc(codes, func(c coap.Code) bool { return c.String() == a.Code })
}

// outcome returns the response code with its name, or the error text if there was no response.
func (a Answer) outcome() string {
	var class, detail coap.Code
	if _, err := fmt.Sscanf(a.Code, "%d.%d", &class, &detail); err != nil {
		return a.Error
	}
	return trace.CodeText(class<<5 | detail)
}

func (t *test) expectCode(a Answer, code coap.Code) {
	t.expect(a.is(code), trace.CodeText(code), a.outcome())
}

// call sends a request without a payload, and expects the given response code.
func (t *test) call(method, uri string, code coap.Code) {
	t.expectCode(t.send(request{Method: method, URI: uri}), code)
}

// optionalFormat skips the test if the device has rejected a content format that it is not required to
// support.
func (t *test) optionalFormat(a Answer, f lwm2m.Format) {
	t.skipUnless(t.mustSupportFormat(f) || !a.is(coap.NotAcceptable, coap.UnsupportedContentFormat), f.String()+" format")
}

// optionalOperation skips the test if the device has rejected or ignored an optional operation. Many
// error codes count as a rejection, because devices differ in which code they use.
func (t *test) optionalOperation(a Answer, name string) {
	declined := a.Code == "" || a.is(coap.BadRequest, coap.BadOption, coap.NotFound, coap.MethodNotAllowed,
		coap.NotAcceptable, coap.UnsupportedContentFormat, coap.NotImplemented)
	t.skipUnless(!declined, name+" ("+a.outcome()+")")
}

// payload checks that a response is 2.05 Content in the accepted format, and returns the payload and
// its format.
func (t *test) payload(a Answer, accept lwm2m.Format) ([]byte, lwm2m.Format) {
	t.expectCode(a, coap.Content)
	t.expect(a.Values.ContentFormat != nil, "a Content-Format option", "none")
	if !t.running() {
		return nil, accept
	}
	f := *a.Values.ContentFormat
	t.expect(accept == lwm2m.FormatNone || f == accept, fmt.Sprintf("Content-Format %d (%[1]v)", accept), fmt.Sprintf("%d (%[1]v)", f))
	b, err := hex.DecodeString(a.Values.PayloadHex)
	t.abort(err)
	return b, f
}

func (t *test) decode(a Answer, accept lwm2m.Format, base string) values {
	b, f := t.payload(a, accept)
	return t.decodePayload(b, f, base)
}

// decodePayload decodes a payload into values. It also checks that the resources which OMA defines have
// the correct data types.
func (t *test) decodePayload(b []byte, f lwm2m.Format, base string) values {
	if !t.running() {
		return nil
	}
	found, err := content.Decode(f, path(base), b, t.content())
	t.expect(err == nil, fmt.Sprintf("values of %s as %v", base, f), fmt.Sprint(err))
	for _, n := range found {
		want := t.content().Types.KindOf(n.Path)
		got := n.Value.Kind()
		t.expect(want == got || want == lwm2m.KindNone || got == lwm2m.KindNone, fmt.Sprintf("%v of type %v", n.Path, want), got.String())
	}
	return found
}

func (t *test) read(p string) values { return t.readAs(t.format, p) }

// readAs reads the path p in the content format f, and returns the values. For FormatNone, the request
// has no Accept option.
func (t *test) readAs(f lwm2m.Format, p string) values {
	r := request{Method: "GET", URI: p}
	if f != lwm2m.FormatNone {
		r.Accept = &f
	}
	a := t.send(r)
	t.optionalFormat(a, f)
	return t.decode(a, f, p)
}

// fetch sends a Read-Composite request for the given paths.
func (t *test) fetch(paths ...string) Answer {
	var list []lwm2m.Path
	for _, p := range paths {
		list = append(list, path(p))
	}
	b, err := content.AppendPaths(nil, t.senml, list, t.content())
	t.abort(err)
	a := t.send(request{"FETCH", "/", &t.senml, &t.senml, hex.EncodeToString(b)})
	t.step = "FETCH " + strings.Join(paths, " ")
	return a
}

// sendValues encodes values in the format f and sends them as a Write, Write-Composite or Create,
// depending on method and base.
func (t *test) sendValues(method, base string, f lwm2m.Format, v ...lwm2m.Node) Answer {
	if !t.running() {
		return Answer{}
	}
	b, err := content.Append(nil, f, path(base), v, t.content())
	t.abort(err)
	a := t.send(request{Method: method, URI: base, Format: &f, Payload: hex.EncodeToString(b)})
	t.optionalFormat(a, f)
	return a
}

// expectValues checks that every resource in the list want also occurs in the list got, with the same value.
func (t *test) expectValues(got, want values) {
	for _, n := range want {
		p := n.Path.String()
		expected := fmt.Sprintf("%s = %q", p, n.Value)
		t.expect(got.has(p), expected, "no such value")
		t.expect(got.at(p).Equal(n.Value), expected, fmt.Sprintf("%q", got.at(p)))
	}
}

// links is a parsed Discover response. It maps each path to the path's attribute values by name.
type links map[string]map[string]string

// discover sends a Discover request and returns the parsed links.
func (t *test) discover(uri string) links {
	accept := lwm2m.FormatLink
	b, _ := t.payload(t.send(request{Method: "GET", URI: uri, Accept: &accept}), accept)
	list, err := link.ParseDiscover(b, t.content().Root)
	t.expect(err == nil, "a list of links", fmt.Sprint(err))
	found := links{}
	for _, l := range list {
		attributes := map[string]string{}
		for _, a := range l.Attributes {
			attributes[a.Name] = a.Value
		}
		found[l.Path.String()] = attributes
	}
	return found
}

// expectLink checks that a Discover response lists the path p with at least the given attributes, which
// have the form "pmin=10".
func (t *test) expectLink(found links, p string, attributes ...string) {
	expected := strings.Join(append([]string{"<" + p + ">"}, attributes...), ";")
	t.expect(found[p] != nil, expected, "no such link")
	for _, a := range attributes {
		name, want, _ := strings.Cut(a, "=")
		got, has := found[p][name]
		t.expect(has, expected, "no "+name)
		t.expect(got == want, expected, name+"="+got)
	}
}
