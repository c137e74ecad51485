package endpoint

import (
	"dormouse/actors/command"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/rule"
)

// versionOf returns the version of the given LwM2M object that the device implements.
func (e *Endpoint) versionOf(object uint16) lwm2m.Version {
	r := e.common()
	return link.VersionOf(object, r.Objects.Version(object), r.Version)
}

// obeysRules checks the values that the given commands would write against the tenant's validation rules. It returns an
// error that names the violated rule, or nil if all values are valid.
func (e *Endpoint) obeysRules(lines []command.Line, d *command.Device) error {
	set := e.protocols()
	budget := new(rule.Budget)
	return command.CheckValues(lines, d, func(nodes []lwm2m.Node) error {
		return set.CheckWithin(budget, nodes, e.versionOf, e.lastValue)
	})
}

// hasRules reports whether validation rules apply to values that are written to the resource.
func (e *Endpoint) hasRules(p lwm2m.Path) bool {
	r := e.protocols().Resource(p, e.versionOf(p.Object()))
	return r != nil && r.Mapping != nil && len(r.Mapping.Validation) > 0
}
