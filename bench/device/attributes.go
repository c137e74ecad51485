package device

import (
	"slices"
	"strconv"

	"dormouse/codec/coap"
	"dormouse/codec/exchange"
	"dormouse/codec/lwm2m"
	"dormouse/codec/query"

	"dormouse/bench/device/access"
	"dormouse/bench/device/report"
)

// writeAttributes is Write-Attributes.
func (c *Client) writeAttributes(r request) exchange.Answer {
	if _, code := access.Discover(c.tree, r.path, 0, c.attached); code != coap.Content {
		return exchange.Answer{Code: code}
	}
	write, ok := c.parseAttributes(r, c.product.manner.IgnoresUnknown)
	if !ok {
		return exchange.Answer{Code: coap.BadRequest}
	}
	if code := c.checkAttributes(r.path, write); code != coap.Empty {
		return exchange.Answer{Code: code}
	}
	if c.attributes.Write(r.path, write, c.kindOf(r.path), c.Version()) != nil {
		return exchange.Answer{Code: coap.BadRequest}
	}
	return exchange.Answer{Code: coap.Changed}
}

// parseAttributes returns the attributes in the query of r, without the unknown ones if it is to
// ignore them. If ok is false the answer is 4.00.
func (c *Client) parseAttributes(r request, ignoreUnknown bool) (set []query.Attribute, ok bool) {
	m := c.product.manner
	set, err := query.ParseAttributes(r.Queries())
	unknown := func(a query.Attribute) bool {
		return !report.Known(a.Name, c.Version()) || m.Attributes != nil && !slices.Contains(m.Attributes, a.Name)
	}
	if ignoreUnknown {
		set = slices.DeleteFunc(set, unknown)
	}
	return set, err == nil && !slices.ContainsFunc(set, unknown)
}

// checkAttributes returns the client's refusal of what a Write-Attributes would leave at p, or coap.Empty.
func (c *Client) checkAttributes(p lwm2m.Path, write []query.Attribute) coap.Code {
	m := c.product.manner
	before := c.attributes.At(p)
	after := query.MergeAttributes(before, write)
	paths, attributes := c.attributes.Count()
	pmin, _ := period(after, "pmin")
	pmax, hasPmax := period(after, "pmax")
	switch {
	case m.RefusesPminAbovePmax && hasPmax && pmin > pmax:
		return coap.BadRequest
	case exceeds(attributes-len(before)+len(after), m.MaxAttributes),
		len(before) == 0 && len(after) > 0 && exceeds(paths+1, m.MaxPathsWithAttribute):
		return coap.InternalServerError
	}
	return coap.Empty
}

// period returns the seconds of an attribute, and whether set has it.
func period(set []query.Attribute, name string) (seconds uint64, found bool) {
	for _, a := range set {
		if a.Name == name {
			seconds, err := strconv.ParseUint(a.Value, 10, 32)
			return seconds, err == nil
		}
	}
	return 0, false
}

// overrides returns the attributes in the query of an Observe (LwM2M 1.2). Before 1.2
// such a query means nothing. If ok is false the answer is 4.00.
func (c *Client) overrides(r request) (set []query.Attribute, ok bool) {
	m := c.product.manner
	switch {
	case len(r.Queries()) == 0:
		return nil, true
	case c.Version().Less(lwm2m.V1_2):
		return nil, !m.ChecksObserveQuery
	}
	set, ok = c.parseAttributes(r, m.IgnoresUnknown || !m.ChecksObserveQuery)
	return set, ok && report.Check(r.path, set, c.kindOf(r.path)) == nil
}
