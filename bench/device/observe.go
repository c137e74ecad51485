package device

import (
	"bytes"
	"errors"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"

	"dormouse/bench/device/access"
	"dormouse/bench/device/report"
)

// maxWatches bounds the observations of a device. Beyond, an Observe is answered
// like a Read (RFC 7641 section 4.1).
const maxWatches = 64

// watch is an observation and what its notifications need.
type watch struct {
	report.Observation
	key      key  // of its representation, see sliced
	measured bool // something of it changes by itself
}

// read is Read, Observe and Cancel Observation of one path.
func (c *Client) read(r request) exchange.Answer {
	nodes, code := access.Read(c.tree, r.path, r.now)
	if code != coap.Content {
		return exchange.Answer{Code: code}
	}
	accept := r.Accept()
	switch value, observe := r.Observe(); {
	case observe && value == exchange.RegisterObserve && r.path.Len() < 3 && c.product.options.ObservesOnlyResources:
		return exchange.Answer{Code: coap.MethodNotAllowed}
	case observe && c.product.manner.ObserveIgnoresAccept:
		accept = lwm2m.FormatNone
	}
	f, ok := c.choose(accept, r.path)
	if !ok {
		return c.refuseAccept(accept)
	}
	a := c.encode(f, r.path, nodes)
	w := &watch{key: r.key()}
	w.Paths, w.Format = []lwm2m.Path{r.path}, f
	return c.readOrObserve(r, w, nodes, a)
}

// readComposite is Read-Composite, Observe-Composite and its cancellation.
func (c *Client) readComposite(r request) exchange.Answer {
	m := c.product.manner
	if _, observe := r.Observe(); observe && (m.NoObserveComposite || c.product.options.ObservesOnlyResources) {
		return exchange.Answer{Code: coap.MethodNotAllowed}
	}
	if !c.supports(r.ContentFormat()) {
		return exchange.Answer{Code: coap.UnsupportedContentFormat}
	}
	paths, err := content.DecodePaths(r.ContentFormat(), r.body, c.content())
	switch {
	case errors.Is(err, content.ErrFormat):
		return exchange.Answer{Code: coap.UnsupportedContentFormat}
	case err != nil:
		return exchange.Answer{Code: coap.BadRequest}
	case exceeds(len(paths), m.MaxCompositePaths) && m.DropsExtraPaths:
		paths = paths[:m.MaxCompositePaths]
	case exceeds(len(paths), m.MaxCompositePaths):
		return exchange.Answer{Code: coap.InternalServerError}
	}
	f, ok := c.choose(r.Accept(), lwm2m.Path{})
	if !ok {
		return c.refuseAccept(r.Accept())
	}
	nodes := access.ReadComposite(c.tree, paths, r.now)
	a := c.encode(f, lwm2m.Path{}, nodes)
	w := &watch{key: r.key()}
	w.Paths, w.Composite, w.Format = paths, true, f
	return c.readOrObserve(r, w, nodes, a)
}

// readOrObserve is the answer to what was read, which w observes if the request
// says so.
func (c *Client) readOrObserve(r request, w *watch, nodes []lwm2m.Node, a exchange.Answer) exchange.Answer {
	value, observe := r.Observe()
	if !observe || a.Code != coap.Content {
		return a
	}
	var ok bool
	if w.Overrides, ok = c.overrides(r); !ok {
		return exchange.Answer{Code: coap.BadRequest}
	}
	return c.observe(r, value, w, nodes, a)
}

// observe begins or ends an observation, and answers with the values and, where
// it began, with the Observe option.
func (c *Client) observe(r request, value uint32, w *watch, nodes []lwm2m.Node, a exchange.Answer) exchange.Answer {
	w.Token = bytes.Clone(r.Token)
	for _, old := range slices.Clone(c.watches) {
		token, same := bytes.Equal(old.Token, w.Token), old.Same(w.Paths, w.Composite)
		if value == exchange.CancelObserve && token && same || value == exchange.RegisterObserve && (token || same) {
			w.Sequence = old.Sequence
			c.drop(old)
		}
	}
	if value != exchange.RegisterObserve || len(c.watches) == maxWatches {
		return a
	}
	if exceeds(len(c.watches)+1, c.product.manner.MaxObservations) {
		return exchange.Answer{Code: coap.InternalServerError}
	}
	w.Confirmed = r.now
	c.remeasure(w)
	w.Told(r.now, nodes, c.stateOf(w, r.now))
	c.watches = append(c.watches, w)
	var m coap.Message
	m.AddUint(coap.OptObserve, w.Next())
	a.Options = append(a.Options, m.Options...)
	return a
}
