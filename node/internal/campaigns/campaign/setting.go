package campaign

import (
	"encoding/json"

	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Setting is a resource with the value that a profile has for it. The value of a multiple resource is a
// JSON object by instance ID.
type Setting struct {
	Path  string          `json:"path"`
	Name  string          `json:"name,omitempty"`
	Unit  string          `json:"unit,omitempty"`
	Value json.RawMessage `json:"value"`
}

// DescribeSettings names the resources of a profile's values, in the order of paths. It leaves out
// those that are never copied: a value may have become a secret since it was stored.
func DescribeSettings(values []compare.Setting, definitions *model.Registry) (list []Setting) {
	for _, resource := range compare.Resources(values) {
		p := resource.Path()
		if compare.Excluded(p, definitions) {
			continue
		}
		s := Setting{Path: p.String(), Value: resource.JSON()}
		if r := definitions.Resource(p.Object(), lwm2m.Version{}, p.Resource()); r != nil {
			s.Name, s.Unit = r.Name, r.Units
		}
		list = append(list, s)
	}
	return list
}
