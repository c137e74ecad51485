package nodes

import (
	"strings"

	"dormouse/codec/lwm2m"
)

// Gateway wraps the object model of an LwM2M gateway (a device with object 25). When a payload is
// decoded with a Gateway, values whose paths start with the prefix of an end device (a device behind
// the gateway) are collected separately, instead of making the whole payload invalid.
type Gateway struct {
	lwm2m.Types
	// TypesOf returns the object model of the end device with the given prefix, or nil to skip that
	// device's values. It is called once for each prefix in a payload. If TypesOf is nil, the values of
	// all end devices are skipped.
	TypesOf func(prefix string) lwm2m.Types

	EndDevices []EndDevice // the end devices in the last payload, in order of first appearance
	LeftOut    int         // the number of skipped records or LwM2M CBOR keys in the last payload

	lists map[string]*List // values by prefix; nil until a second prefix appears
}

// EndDevice holds the values that a gateway's payload contains for the end device with the given path
// prefix.
type EndDevice struct {
	Prefix string
	Values *List // nil if the device's values were skipped
}

// GatewayOf checks whether the object model passed to a payload decoder is a *Gateway. If so, it resets the
// Gateway for a new payload and returns it. Otherwise it returns nil.
func GatewayOf(types lwm2m.Types) *Gateway {
	g, _ := types.(*Gateway)
	if g != nil {
		g.EndDevices = g.EndDevices[:0]
		g.LeftOut = 0
		g.lists = nil
	}
	return g
}

// ListOf returns the list that collects the decoded values of one end device behind the gateway, identified
// by its path prefix. If the values of that device are not being collected, ListOf increments g.LeftOut and
// returns nil.
func (g *Gateway) ListOf(prefix string) *List {
	list, known := g.lists[prefix]
	if len(g.EndDevices) == 1 && g.EndDevices[0].Prefix == prefix {
		list = g.EndDevices[0].Values
		known = true
	}
	if !known && g.TypesOf != nil {
		list = g.add(prefix)
	}
	if list == nil {
		g.LeftOut++
	}
	return list
}

// add registers an end device whose path prefix appears in the payload for the first time. It returns the
// list that collects the device's values, or nil if they are not to be collected.
func (g *Gateway) add(prefix string) (list *List) {
	if types := g.TypesOf(prefix); types != nil {
		list = NewList(lwm2m.Path{}, types)
	}
	if len(g.EndDevices) == 1 {
		g.lists = map[string]*List{g.EndDevices[0].Prefix: g.EndDevices[0].Values}
	}
	g.EndDevices = append(g.EndDevices, EndDevice{prefix, list})
	if g.lists != nil {
		g.lists[prefix] = list
	}
	return list
}

// CutPrefix resolves a record's base name and name, and splits a result such as /dev0/3303/0/5700 into
// the end device's non-numeric prefix and the LwM2M path. The prefix is empty if the name does not have
// this form.
func (n Names) CutPrefix(baseName, name string) (prefix string, p lwm2m.Path) {
	if len(baseName) > MaxName || len(name) > MaxName {
		return "", p
	}
	isAbsolute := strings.HasPrefix(name, "/")
	joined := name
	if strings.HasSuffix(baseName, "/") {
		joined = strings.TrimPrefix(name, "/")
	}
	prefix, p = n.cutPrefix(baseName + joined)
	if prefix == "" && baseName != "" && isAbsolute {
		return n.cutPrefix(name)
	}
	return prefix, p
}

// cutPrefix splits a complete name into an end device's prefix and an LwM2M path. The prefix is empty
// if either part is invalid.
func (n Names) cutPrefix(name string) (prefix string, p lwm2m.Path) {
	name = strings.TrimPrefix(n.strip(name), "/")
	end := strings.IndexByte(name, '/')
	if end < 0 || !IsPrefix(name[:end]) {
		return "", p
	}
	p, err := lwm2m.ParsePath(name[end:])
	if err != nil || p.IsRoot() {
		return "", p
	}
	return name[:end], p
}

// IsPrefix reports whether text is a valid path prefix for a device behind a gateway: a single URI
// segment of at most 255 bytes that is not a number.
func IsPrefix(text string) bool {
	return len(text) <= 255 && !strings.Contains(text, "/") && strings.Trim(text, "0123456789") != ""
}
