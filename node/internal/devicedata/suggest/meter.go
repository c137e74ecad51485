package suggest

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/protocol"
	"dormouse/internal/omameter"
)

// Payloads returns the resources in which one of OMA's meter objects packs its readings or
// events, ascending. They are recorded in place of its Resources, which only describe them.
func Payloads(o *model.Object) (list []*model.Resource) {
	latest, isMeter := omameter.Latest(o.ID)
	for i := range o.Resources {
		if r := &o.Resources[i]; isMeter && r.Type == lwm2m.KindOpaque && (r.ID == latest || r.ID == omameter.History) {
			list = append(list, r)
		}
	}
	return list
}

// PayloadMapping returns the mapping that gives one of the Payloads to the built-in decoder.
// History is not observed, because it comes only when somebody asks for it.
func PayloadMapping(r *model.Resource) protocol.Mapping {
	return protocol.Mapping{Actions: []protocol.Action{{Decoder: omameter.Name}}, IgnoreEmpty: true, AutoObserve: r.ID != omameter.History}
}
