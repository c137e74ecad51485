package rollout

import (
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/profile"
)

// DescribeSettings returns the values of a settings profile with the names and units of their resources,
// sorted by path. It omits resources that must not be copied between devices, such as secrets. A profile can
// contain such a resource if the resource was marked as secret after the profile was stored.
func DescribeSettings(values []profile.Setting, definitions *model.Registry) (list []Setting) {
	for _, resource := range profile.Resources(values) {
		p := resource.Path()
		if profile.Excluded(p, definitions) {
			continue
		}
		s := Setting{Path: p.String(), Value: resource.JSON()}
		if r := definitions.Resource(p.Object(), lwm2m.Version{}, p.Resource()); r != nil {
			s.Name = r.Name
			s.Unit = r.Units
		}
		list = append(list, s)
	}
	return list
}
