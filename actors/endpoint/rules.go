package endpoint

import (
	"dormouse/actors/command"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/rule"
)

// versionOf is the version of an object on the device.
func (e *Endpoint) versionOf(object uint16) lwm2m.Version {
	r := e.common()
	return link.VersionOf(object, r.Objects.Version(object), r.Version)
}

// obeysRules checks the values that the command lines write against the validation rules. It returns an error that
// names the violated rule, or nil.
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
