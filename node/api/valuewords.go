package api

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/search"
)

// CheckValueWords validates the conditions on last known resource values in a device search filter. It
// rejects a condition that could reveal a secret resource, or that no value of the resource's type can
// satisfy.
func CheckValueWords(s *search.Search, registry *model.Registry) error {
	for _, w := range s.Words {
		if w.Key != search.LastValue {
			continue
		}
		if registry.Secret(w.Path) {
			return Refuse(ErrUnprocessable, "The resource %s contains a secret, so it cannot be used in a search filter.", w.Path)
		}
		for _, v := range w.Values {
			switch kind := registry.Types(nil).KindOf(w.Path); kind {
			case lwm2m.KindNone, lwm2m.KindOpaque:
			case lwm2m.KindInteger, lwm2m.KindUnsigned, lwm2m.KindFloat, lwm2m.KindTime, lwm2m.KindBoolean:
				if !v.IsNumber() && !v.IsAny() {
					return Refuse(ErrUnprocessable, "The resource %s has the type %s, so the search filter must compare it with a number, true or false.", w.Path, kind)
				}
			default:
				if v.Op != search.Equal {
					return Refuse(ErrUnprocessable, "The resource %s contains text, so a search filter can compare it only with the operator =.", w.Path)
				}
			}
		}
	}
	return nil
}
