package objects

import (
	"maps"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
)

// Gateway is the ID of the LwM2M Gateway object.
const Gateway = 25

// WithGateway is the profile with object 25 in version 2.0, without instances.
func (p *Profile) WithGateway() *Profile {
	g := &Profile{version: p.version, listed: maps.Clone(p.listed)}
	g.listed[Gateway] = lwm2m.Version{Major: 2}
	g.types = model.Core().Types(g.VersionOf)
	g.factory = append(slices.Clone(p.factory), Object{Definition: model.Core().Object(Gateway, g.listed[Gateway])})
	slices.SortFunc(g.factory, func(a, b Object) int { return int(a.Definition.ID) - int(b.Definition.ID) })
	return g
}

// NewEndDeviceProfile makes the profile of a device behind a gateway. It has only /3303/0, a temperature sensor.
func NewEndDeviceProfile(version lwm2m.Version) (*Profile, error) {
	p, err := NewProfile(version, []uint16{3303})
	if err == nil {
		p.factory = p.factory[len(p.factory)-1:]
		p.factory[0].Instances = p.factory[0].Instances[:1]
	}
	return p, err
}
