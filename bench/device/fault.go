package device

import (
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// Fault is one way in which a device breaks the specification. Faults show that a
// conformance test finds what is wrong.
type Fault string

// Faults.
const (
	ListsSecurity    Fault = "lists-security"     // /0 is in its object list
	SilentLifetime   Fault = "silent-lifetime"    // its Update lacks a new lifetime
	IgnoresDisable   Fault = "ignores-disable"    // 2.04 for /1/0/4, and no De-register
	IgnoresTrigger   Fault = "ignores-trigger"    // 2.04 for /1/0/8, and no Update
	IgnoresReboot    Fault = "ignores-reboot"     // 2.04 for /3/0/4, and no restart
	IgnoresAccept    Fault = "ignores-accept"     // TLV when text is asked for
	TruncatedTLV     Fault = "truncated-tlv"      // TLV lacks its last byte
	OpenSecurity     Fault = "open-security"      // /0 can be read
	MissingResource  Fault = "missing-resource"   // /3/0 lacks the mandatory resource 16
	ForgetsWrites    Fault = "forgets-writes"     // 2.04 for a PUT, and the old value
	WritableReadOnly Fault = "writable-read-only" // 2.04 in place of 4.05 for a PUT
	DeletableDevice  Fault = "deletable-device"   // 2.02 in place of 4.05 for a Delete
	HidesAttributes  Fault = "hides-attributes"   // Discover shows none
	IgnoresDepth     Fault = "ignores-depth"      // of a Discover
	IgnoresPmax      Fault = "ignores-pmax"       // 2.04 for pmax, which has no effect
	StuckSequence    Fault = "stuck-sequence"     // all notifications have the same Observe option
	IgnoresReset     Fault = "ignores-reset"      // a Reset ends no observation
	IgnoresCancel    Fault = "ignores-cancel"     // nor does a GET with Observe 1
)

// Faults are all of them.
var Faults = []Fault{
	ListsSecurity, SilentLifetime, IgnoresDisable, IgnoresTrigger, IgnoresReboot, IgnoresAccept,
	TruncatedTLV, OpenSecurity, MissingResource, ForgetsWrites, WritableReadOnly, DeletableDevice,
	HidesAttributes, IgnoresDepth, IgnoresPmax, StuckSequence, IgnoresReset, IgnoresCancel,
}

var ignoredExecutes = map[Fault]lwm2m.Path{
	IgnoresDisable: lwm2m.NewPath(1, 0, 4), IgnoresTrigger: lwm2m.NewPath(1, 0, 8), IgnoresReboot: lwm2m.NewPath(3, 0, 4),
}

func (c *Client) has(f Fault) bool { return c.product.options.Fault == f }

// doWithFault is do, as the device's fault changes it.
func (c *Client) doWithFault(r request) exchange.Answer {
	fault := c.product.options.Fault
	if p, ignores := ignoredExecutes[fault]; ignores && r.Code == coap.POST && r.path == p {
		return exchange.Answer{Code: coap.Changed}
	}
	if fault == ForgetsWrites && r.Code == coap.PUT && r.path.IsResource() {
		if old := c.tree.Value(r.path, r.now); old.Kind() != lwm2m.KindNone && len(r.body) > 0 {
			defer c.tree.Set(r.path, old)
		}
	}
	if r.Code == coap.GET {
		fault.misread(r.Message)
	}
	return fault.spoil(r.Code, c.do(r))
}

// misread changes a GET into what the device takes it for.
func (f Fault) misread(m *coap.Message) {
	switch observe, _ := m.Observe(); {
	case f == IgnoresAccept && m.Accept() == lwm2m.FormatText:
		m.Remove(coap.OptAccept)
		m.AddUint(coap.OptAccept, uint32(lwm2m.FormatTLV))
	case f == IgnoresDepth && m.Accept() == lwm2m.FormatLink:
		m.Remove(coap.OptUriQuery)
	case f == IgnoresCancel && observe == exchange.CancelObserve:
		m.Remove(coap.OptObserve)
	}
}

// spoil changes a correct answer.
func (f Fault) spoil(method coap.Code, a exchange.Answer) exchange.Answer {
	switch refused := a.Code == coap.MethodNotAllowed; {
	case f == TruncatedTLV && a.Format == lwm2m.FormatTLV && len(a.Payload) > 0:
		a.Payload = a.Payload[:len(a.Payload)-1]
	case f == OpenSecurity && method == coap.GET && a.Code == coap.Unauthorized:
		a = exchange.Answer{Code: coap.Content, Format: lwm2m.FormatText, Payload: []byte("coap://server.example")}
	case f == WritableReadOnly && method == coap.PUT && refused:
		a.Code = coap.Changed
	case f == DeletableDevice && method == coap.DELETE && refused:
		a.Code = coap.Deleted
	}
	return a
}

// omit leaves out the values that the device lacks.
func (f Fault) omit(nodes []lwm2m.Node) []lwm2m.Node {
	if f != MissingResource {
		return nodes
	}
	return slices.DeleteFunc(slices.Clone(nodes), func(n lwm2m.Node) bool { return n.Path == lwm2m.NewPath(3, 0, 16) })
}
