package endpoint

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

const (
	attributesPending byte = 1 << iota
	attributesAuto         // from the second format level on
)

func (r *Registration) appendAttributes(b []byte) []byte {
	for _, a := range r.Attributes {
		b = append(b, flagIf(a.Pending, attributesPending)|flagIf(a.Auto, attributesAuto))
		b = wire.AppendText(lwm2m.AppendPath(b, a.Path), a.Text)
	}
	return b
}

func (r *Registration) parseAttributes(f *wire.Fields) {
	for f.Len() > 0 {
		flags := f.Byte()
		r.Attributes = append(r.Attributes, Attributes{Pending: flags&attributesPending != 0, Auto: flags&attributesAuto != 0, Path: f.Path(), Text: f.Text()})
	}
}

func (r *Registration) appendByHand(b []byte) []byte {
	for _, a := range r.Attributes {
		if a.byHand != "" {
			b = wire.AppendText(lwm2m.AppendPath(b, a.Path), a.byHand)
		}
	}
	return b
}

// parseByHand completes the attributes, whose section stands before this one.
func (r *Registration) parseByHand(f *wire.Fields) {
	for f.Len() > 0 {
		i, text := r.attributesOf(f.Path()), f.Text()
		if i < 0 {
			f.Fail()
			return
		}
		r.Attributes[i].byHand = text
	}
}
