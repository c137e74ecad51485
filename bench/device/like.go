package device

import (
	"cmp"

	"dormouse/bench/device/objects"
	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
)

// Like names a real client whose formats, bounds and habits a device has.
// [Manners] says what each does.
type Like string

// Clients that a device can be like.
const (
	Zephyr    Like = "zephyr"
	AnjayLite Like = "anjay-lite"
	Anjay     Like = "anjay"
	Wakaama   Like = "wakaama"
	Leshan    Like = "leshan"
)

// Likes are all of them.
var Likes = []Like{Zephyr, AnjayLite, Anjay, Wakaama, Leshan}

// withManner gives the options that are not set the values of a client.
func (o Options) withManner(m *Manner) Options {
	o.Version = cmp.Or(o.Version, m.Version)
	o.BlockSize = cmp.Or(o.BlockSize, m.BlockSize)
	o.Firmware.Dialect = cmp.Or(o.Firmware.Dialect, m.Firmware)
	o.Confirmable = o.Confirmable || m.Confirmable
	return o
}

// zeroUnset turns the resources that the client's application has not set into a constant 0.
func (c *Client) zeroUnset() {
	for _, p := range c.product.manner.Unset {
		if c.tree.Exists(p) {
			zero := objects.Resource{ID: p.Resource(), Items: []objects.Item{{Value: objects.Zero(c.kindOf(p))}}}
			c.tree.Put(p.Object(), c.tree.Instance(p).With(zero))
		}
	}
}

// tooManyRecords reports a payload that the client's SenML CBOR has no room for.
func (c *Client) tooManyRecords(f lwm2m.Format, nodes []lwm2m.Node) bool {
	return f == lwm2m.FormatSenMLCBOR && exceeds(len(nodes), c.product.manner.MaxRecords)
}

// exceeds reports a count above a bound. A bound of 0 is none.
func exceeds(n, bound int) bool { return bound > 0 && n > bound }

// checkTimeTags returns the client's refusal of the Times among nodes, the values of r, or coap.Empty.
func (c *Client) checkTimeTags(r request, nodes []lwm2m.Node) coap.Code {
	m := c.product.manner
	f := r.ContentFormat()
	inSenML := f == lwm2m.FormatSenMLCBOR || f == lwm2m.FormatSenMLEtchCBOR
	if !m.NeedsTimeTag && m.TaggedSenML == coap.Empty && m.UntaggedCBOR == coap.Empty ||
		!inSenML && f != lwm2m.FormatCBOR && f != lwm2m.FormatLwM2MCBOR {
		return coap.Empty
	}
	// Without the types of the resources, only a tag makes a number a Time.
	untyped, _ := content.Decode(f, r.path, r.body, content.Options{Root: c.product.options.Root})
	switch tagged := countTimes(untyped); {
	case m.NeedsTimeTag && tagged < countTimes(nodes):
		return coap.BadRequest
	case inSenML && tagged > 0:
		return m.TaggedSenML
	case f == lwm2m.FormatCBOR && tagged < countTimes(nodes):
		return m.UntaggedCBOR
	}
	return coap.Empty
}

func countTimes(nodes []lwm2m.Node) (n int) {
	for _, node := range nodes {
		if node.Value.Kind() == lwm2m.KindTime {
			n++
		}
	}
	return n
}
