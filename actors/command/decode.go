package command

import (
	"fmt"
	"slices"

	"dormouse/codec/coap"
	"dormouse/codec/content"
	"dormouse/codec/lwm2m"
)

// Decode reads the resource values of a message that the client sent of its own
// state: the answer to a Read, an Observe or a composite, a notification, a Send. The
// same payload says the same in each of them.
//
// asked are the paths that it may hold, the root for a Send. A value elsewhere makes
// the message unreadable as a whole (OMA Core 6.4.5); an empty container above a path
// says that there is nothing. absent are the paths without any value. Nodes are
// sorted, and own what they hold.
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
		if nodes, failed = content.Decode(f, base, m.Payload, d.options()); failed == nil {
			absent, failed = match(asked, nodes)
		}
		if failed == nil {
			return d.Tidy(nodes), absent, nil
		}
		if err == nil {
			err = failed // the first guess is the best
		}
	}
	if d.BlankSecrets && slices.ContainsFunc(asked, d.Model.HasSecrets) {
		err = blankError(err)
	}
	return nil, nil, err
}

// Tidy blanks and sorts values in place, as Decode does.
func (d *Device) Tidy(nodes []lwm2m.Node) []lwm2m.Node {
	d.blank(nodes)
	lwm2m.SortNodes(nodes)
	return nodes
}

// emptyValue is what a 2.05 without payload says of a path. Text and bytes have no length then.
// Everything else has no value, and so has a resource that a format of several values leaves out.
func (d *Device) emptyValue(p lwm2m.Path, f lwm2m.Format) lwm2m.Value {
	holds, f := d.payload(p), f.Canonical()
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

// formats are those that the payload may have, the likeliest first: the one that the
// message names. Many a client names none. Then it is what the client was asked for,
// what it looks like, or what clients mean that know no other: text for one value, TLV
// for more. No payload without a format is no value.
func (d *Device) formats(base lwm2m.Path, m *coap.Message) (list []lwm2m.Format) {
	if f := m.ContentFormat(); f != lwm2m.FormatNone {
		return []lwm2m.Format{f.Canonical()}
	}
	if len(m.Payload) == 0 {
		return nil
	}
	// Bytes of TLV that answer for a resource are no text, but many a text is TLV.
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

// match tells which of the paths have no node, and refuses nodes outside all
// of them.
func match(paths []lwm2m.Path, nodes []lwm2m.Node) (absent []lwm2m.Path, err error) {
	outside := func(n lwm2m.Node) bool { return !paths[0].Contains(n.Path) }
	if len(paths) == 1 && len(nodes) > 0 && !slices.ContainsFunc(nodes, outside) { // as most are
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
		known := n.Value.Kind() == lwm2m.KindNone && above(n.Path, paths)
		for length := 0; length <= n.Path.Len(); length++ {
			p := n.Path.Prefix(length)
			if _, ok := wanted[p]; ok {
				wanted[p], known = true, true
			}
		}
		if !known {
			return nil, fmt.Errorf("it holds %s, which was not asked for", n.Path)
		}
	}
	for _, p := range PathSet(paths) {
		if !wanted[p] {
			absent = append(absent, p)
		}
	}
	return absent, nil
}

// above reports a path that one of the others lies below.
func above(p lwm2m.Path, paths []lwm2m.Path) bool {
	return slices.ContainsFunc(paths, func(q lwm2m.Path) bool { return p != q && p.Contains(q) })
}
