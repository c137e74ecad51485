package nodes

import (
	"strings"

	"dormouse/codec/lwm2m"
)

// Gateway wraps the object model of a device that has object 25. With it, the values of end devices,
// whose paths have a prefix, are gathered apart, and do not make the whole payload an error.
type Gateway struct {
	lwm2m.Types
	// TypesOf returns the object model of the end device with a prefix, or nil to leave its values out.
	// It is asked once for each prefix of a payload. A nil TypesOf leaves all out.
	TypesOf func(prefix string) lwm2m.Types

	EndDevices []EndDevice // of the last payload, in the order of their first values
	LeftOut    int         // its records, or keys of LwM2M CBOR

	lists map[string]*List // nil until a second prefix comes
}

// EndDevice has the values of a payload under one prefix.
type EndDevice struct {
	Prefix string
	Values *List // nil: they are left out
}

// GatewayOf returns types as a Gateway that is ready for a new payload, or nil if it is none.
func GatewayOf(types lwm2m.Types) *Gateway {
	g, _ := types.(*Gateway)
	if g != nil {
		g.EndDevices, g.LeftOut, g.lists = g.EndDevices[:0], 0, nil
	}
	return g
}

// ListOf returns the list for the values under a prefix. If they are left out, it counts that and returns nil.
func (g *Gateway) ListOf(prefix string) *List {
	list, known := g.lists[prefix]
	if len(g.EndDevices) == 1 && g.EndDevices[0].Prefix == prefix {
		list, known = g.EndDevices[0].Values, true
	}
	if !known && g.TypesOf != nil {
		list = g.add(prefix)
	}
	if list == nil {
		g.LeftOut++
	}
	return list
}

func (g *Gateway) add(prefix string) (list *List) {
	if types := g.TypesOf(prefix); types != nil {
		list = NewList(lwm2m.Path{}, types)
	}
	if len(g.EndDevices) == 1 {
		g.lists = map[string]*List{g.EndDevices[0].Prefix: g.EndDevices[0].Values}
	}
	if g.EndDevices = append(g.EndDevices, EndDevice{prefix, list}); g.lists != nil {
		g.lists[prefix] = list
	}
	return list
}

// CutPrefix resolves a name such as /dev0/3303/0/5700: a segment that is no number, and then a path.
// The prefix is "" for any other name.
func (n Names) CutPrefix(baseName, name string) (prefix string, p lwm2m.Path) {
	if len(baseName) > MaxName || len(name) > MaxName {
		return "", p
	}
	isAbsolute, joined := strings.HasPrefix(name, "/"), name
	if strings.HasSuffix(baseName, "/") {
		joined = strings.TrimPrefix(name, "/")
	}
	if prefix, p = n.cutPrefix(baseName + joined); prefix == "" && baseName != "" && isAbsolute {
		return n.cutPrefix(name)
	}
	return prefix, p
}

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

// IsPrefix reports a text that can stand before a path: one segment of a URI, and no number.
func IsPrefix(text string) bool {
	return len(text) <= 255 && !strings.Contains(text, "/") && strings.Trim(text, "0123456789") != ""
}
