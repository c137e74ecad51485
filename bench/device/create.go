package device

import (
	"cmp"
	"slices"

	"dormouse/bench/device/access"
	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
)

// create is Create. It answers with the location of the first new instance.
func (c *Client) create(r request) exchange.Answer {
	m := c.product.manner
	var nodes []lwm2m.Node
	if len(r.body) > 0 || r.ContentFormat() != lwm2m.FormatNone {
		var code coap.Code
		nodes, code = c.decode(r)
		if code != coap.Empty {
			return exchange.Answer{Code: code}
		}
	}
	named := len(nodes) > 0 && nodes[0].Path.Len() > 1 && nodes[0].Path.Instance() != lwm2m.MaxID
	id, code := c.createInstance(r, nodes, named)
	if code != coap.Created || named && m.OmitsLocation {
		return exchange.Answer{Code: code}
	}
	var answer coap.Message
	answer.AddLocation(c.product.options.Root + r.path.Child(id).String())
	return exchange.Answer{Code: code, Options: answer.Options}
}

// createInstance makes the instance of nodes in the client's manner. named says that they have its ID.
func (c *Client) createInstance(r request, nodes []lwm2m.Node, named bool) (id uint16, code coap.Code) {
	m := c.product.manner
	inTLV := r.ContentFormat().Canonical() == lwm2m.FormatTLV
	empty := !slices.ContainsFunc(nodes, func(n lwm2m.Node) bool { return n.Path.Len() > 2 })
	switch {
	case empty && m.RefusesEmptyCreate:
		return 0, coap.BadRequest
	case empty && len(r.body) > 0 && !inTLV && m.CreateWithoutValues != coap.Empty:
		if m.CreatesDespiteError {
			access.Create(c.tree, r.path, nodes, r.now)
		}
		return 0, m.CreateWithoutValues
	case !empty && !named && inTLV && m.CreateWithoutID == NeedsID:
		return 0, coap.NotImplemented
	case !empty && !named && m.CreateWithoutID == TakesZero:
		if !inTLV {
			return 0, coap.BadRequest
		}
		nodes = inInstanceZero(nodes)
		named = true
	}
	ids, code := access.Create(c.tree, r.path, nodes, r.now)
	switch {
	case code == coap.Created:
		return ids[0], code
	case code == coap.MethodNotAllowed:
		return 0, cmp.Or(m.CreateSingle, code)
	case code != coap.BadRequest || !named || !c.tree.Exists(nodes[0].Path.Prefix(2)):
		return 0, code
	case m.CreateExisting == coap.Created:
		code = access.Write(c.tree, nodes[0].Path.Prefix(2), nodes, false, r.now)
		if code != coap.Changed {
			return 0, code
		}
	}
	return nodes[0].Path.Instance(), cmp.Or(m.CreateExisting, code)
}

// inInstanceZero moves values of resources to instance 0 of their object.
func inInstanceZero(nodes []lwm2m.Node) []lwm2m.Node {
	for i, n := range nodes {
		nodes[i].Path = lwm2m.NewPath(n.Path.Object(), 0)
		for level := 2; level < n.Path.Len(); level++ {
			nodes[i].Path = nodes[i].Path.Child(n.Path.ID(level))
		}
	}
	return nodes
}
