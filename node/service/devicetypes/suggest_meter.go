package devicetypes

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/omameter"
	"dormouse/internal/domain/devicetype"
)

// SuggestPayloads returns the opaque resources into which an OMA meter object packs its readings or events, in
// ascending order of ID. It returns nil for other objects. For a meter object, callers should record these
// resources rather than those that [SuggestResources] suggests, which hold only metadata about the payloads.
func SuggestPayloads(o *model.Object) (list []*model.Resource) {
	latest, isMeter := omameter.Latest(o.ID)
	for i := range o.Resources {
		if r := &o.Resources[i]; isMeter && r.Type == lwm2m.KindOpaque && (r.ID == latest || r.ID == omameter.History) {
			list = append(list, r)
		}
	}
	return list
}

// PayloadMapping returns the mapping that passes a resource from SuggestPayloads to the built-in meter
// decoder. The history resource is not observed, because a meter sends it only on request.
func PayloadMapping(r *model.Resource) devicetype.Mapping {
	return devicetype.Mapping{Actions: []devicetype.Action{{Decoder: omameter.Name}}, IgnoreEmpty: true, AutoObserve: r.ID != omameter.History}
}
