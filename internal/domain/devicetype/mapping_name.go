package devicetype

import "dormouse/codec/lwm2m"

// NameOf returns the name under which an alarm's text mentions the resource, instance or object at p, such as
// "Battery Level". version is the version of the object. The path is appended if it names an instance other
// than 0, and is returned alone if the protocols define no name.
func NameOf(protocols *Set, p lwm2m.Path, version lwm2m.Version) string {
	var name string
	if p.Len() >= 3 {
		if r := protocols.Resource(p, version); r != nil {
			name = r.Name
		}
	} else if !p.IsRoot() {
		if o := protocols.Protocol(p.Object(), version); o != nil {
			name = o.Object.Name
		}
	}
	switch {
	case name == "":
		return p.String()
	case p.Len() > 1 && p.Instance() > 0 || p.IsResourceInstance() && p.ResourceInstance() > 0:
		return name + " (" + p.String() + ")"
	}
	return name
}
