package devicetypes

import (
	"net/http"
	"slices"
	"strconv"

	"dormouse/node/api/access"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
)

// findWastefulMapping returns the type's only mapped resource if devices notify more than its value, and otherwise nil.
func findWastefulMapping(v *web.Visit, t *objectview.DeviceType) *objectview.TypeResource {
	mapped := slices.DeleteFunc(slices.Clone(t.Resources), func(r objectview.TypeResource) bool {
		return r.Mapping == nil || len(outputLabels(r.Mapping)) == 0
	})
	if len(mapped) != 1 || !v.Can(access.ProtocolWrite) {
		return nil
	}
	m := mapped[0].Mapping
	if m.Observe && !m.Alone && m.Attributes == "" && m.Measurement != nil && m.Measurement.UnitFromDevice {
		return &mapped[0]
	}
	return nil
}

// observeAlone is the form action that accepts the offer for the resource of findWastefulMapping.
func observeAlone(v *web.Visit) (string, error) {
	t, err := deviceType(v)
	if err != nil {
		return "", err
	}
	r := findWastefulMapping(v, t)
	if r == nil || strconv.Itoa(int(r.ID)) != v.PostFormValue("r") {
		return v.URL.Path, nil // somebody has changed the type meanwhile
	}
	r.Mapping.Alone = true
	return v.URL.Path + "?saved&r=" + strconv.Itoa(int(r.ID)), v.Do(http.MethodPut, mappingPath(v), r.Mapping, nil)
}
