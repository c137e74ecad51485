package command

import (
	"fmt"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
)

// Decode returns the resource values in a message from the device: the response to a Read, an Observe or a
// composite operation, a notification, or a Send. All of these are decoded in the same way. The returned
// nodes are sorted and share no memory with m.
//
// The argument asked lists the paths that the message may contain; for a Send, pass the root path. A value
// outside these paths makes the whole message invalid (OMA Core 6.4.5). An empty parent of a requested path
// is accepted, and means that there is no value. The result absent lists the requested paths that have no
// value.
func (d *Device) Decode(asked []lwm2m.Path, m *coap.Message) (nodes []lwm2m.Node, absent []lwm2m.Path, err error) {
	base := lwm2m.NewPath()
	if len(asked) == 1 {
		base = asked[0]
	}
	if len(m.Payload) == 0 && m.Code == coap.Content {
		nodes = []lwm2m.Node{{Path: base, Value: d.emptyValue(base, m.ContentFormat())}}
		absent, err = match(asked, nodes)
		return nodes, absent, err
	}
	formats := d.formats(base, m)
	if formats == nil {
		return nil, PathSet(asked), nil
	}
	for _, f := range formats {
		var failed error
		nodes, failed = content.Decode(f, base, m.Payload, d.options())
		if failed == nil {
			absent, failed = match(asked, nodes)
		}
		if failed == nil {
			return d.Tidy(nodes), absent, nil
		}
		if err == nil {
			err = failed // report the error of the most likely format
		}
	}
	if d.BlankSecrets && slices.ContainsFunc(asked, d.Model.HasSecrets) {
		err = blankError(err)
	}
	return nil, nil, err
}

// Tidy redacts the secrets in nodes and sorts the nodes in place, as Decode does. It returns nodes.
func (d *Device) Tidy(nodes []lwm2m.Node) []lwm2m.Node {
	d.blank(nodes)
	lwm2m.SortNodes(nodes)
	return nodes
}

// emptyValue returns the value of path p when the device responds with 2.05 Content and an empty
// payload in format f. String, CoRE link and opaque resources get a value of length zero. For all other
// paths, and for formats that can carry several values, it returns the zero Value, meaning no value.
func (d *Device) emptyValue(p lwm2m.Path, f lwm2m.Format) lwm2m.Value {
	holds := d.payload(p)
	f = f.Canonical()
	switch unknown := holds.kind == lwm2m.KindNone; {
	case holds.need != single, f != lwm2m.FormatNone && f != lwm2m.FormatText && f != lwm2m.FormatOpaque:
	case holds.kind == lwm2m.KindString, unknown && f == lwm2m.FormatText:
		return lwm2m.String("")
	case holds.kind == lwm2m.KindCorelnk:
		return lwm2m.Corelnk("")
	case holds.kind == lwm2m.KindOpaque, unknown && f == lwm2m.FormatOpaque:
		return lwm2m.Opaque(nil)
	}
	return lwm2m.Value{}
}

// formats returns the content formats in which to try decoding the payload of m, most likely first. If
// the message specifies a format, that is the only result. Many clients omit the format. The candidates
// are then the format that the server requested, the format that the payload looks like, and the
// defaults of simple clients: text for a single value and TLV for several values. formats returns nil
// if the message has neither a format nor a payload.
func (d *Device) formats(base lwm2m.Path, m *coap.Message) (list []lwm2m.Format) {
	if f := m.ContentFormat(); f != lwm2m.FormatNone {
		return []lwm2m.Format{f.Canonical()}
	}
	if len(m.Payload) == 0 {
		return nil
	}
	// The TLV encoding of a resource is not printable text, but many texts happen to parse as TLV.
	words := base.Len() >= 3 && printable(m.Payload)
	add := func(f lwm2m.Format) {
		if f != lwm2m.FormatTLV || !words {
			list = append(list, f)
		}
	}
	switch f := d.Accepted.Canonical(); f {
	case lwm2m.FormatTLV, lwm2m.FormatJSON, lwm2m.FormatSenMLJSON, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR:
		add(f)
	}
	switch m.Payload[0] {
	case '[':
		add(lwm2m.FormatSenMLJSON)
	case '{':
		add(lwm2m.FormatJSON)
	}
	if base.IsRoot() {
		return unique(append(list, lwm2m.FormatSenMLCBOR, lwm2m.FormatLwM2MCBOR))
	}
	add(lwm2m.FormatTLV)
	if base.Len() < 3 {
		return unique(list)
	}
	if !words && d.types().KindOf(base) == lwm2m.KindOpaque {
		add(lwm2m.FormatOpaque)
	}
	return unique(append(list, lwm2m.FormatText))
}

// match returns the requested paths for which nodes has no entry. It returns an error if a node lies
// outside all of the requested paths.
func match(paths []lwm2m.Path, nodes []lwm2m.Node) (absent []lwm2m.Path, err error) {
	outside := func(n lwm2m.Node) bool { return !paths[0].Contains(n.Path) }
	if len(paths) == 1 && len(nodes) > 0 && !slices.ContainsFunc(nodes, outside) { // fast path for the common case
		return nil, nil
	}
	wanted := make(map[lwm2m.Path]bool, len(paths))
	for _, p := range paths {
		wanted[p] = false
	}
	for i, n := range nodes {
		if i > 0 && n.Path == nodes[i-1].Path && n.Value.Kind() == nodes[i-1].Value.Kind() {
			continue
		}
		known := n.Value.Kind() == lwm2m.KindNone && isAncestorOfAny(n.Path, paths)
		for length := 0; length <= n.Path.Len(); length++ {
			p := n.Path.Prefix(length)
			if _, ok := wanted[p]; ok {
				wanted[p] = true
				known = true
			}
		}
		if !known {
			return nil, fmt.Errorf("the response contains %s, which was not requested", n.Path)
		}
	}
	for _, p := range PathSet(paths) {
		if !wanted[p] {
			absent = append(absent, p)
		}
	}
	return absent, nil
}

// isAncestorOfAny reports whether p is a proper ancestor of at least one of the paths.
func isAncestorOfAny(p lwm2m.Path, paths []lwm2m.Path) bool {
	return slices.ContainsFunc(paths, func(q lwm2m.Path) bool { return p != q && p.Contains(q) })
}
