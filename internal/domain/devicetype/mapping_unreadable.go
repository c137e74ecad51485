package devicetype

import "dormouse/codec/lwm2m"

// CommonPath returns the longest path that is a prefix of all the given paths. paths must not be empty.
func CommonPath(paths []lwm2m.Path) lwm2m.Path {
	common := paths[0]
	for _, p := range paths {
		for !common.Contains(p) {
			common = common.Parent()
		}
	}
	return common
}

// reportUnreadable raises an alarm for each path in Device.Unreadable, which lists the paths whose data could
// not be decoded. The alarm for a resource is cleared by the resource's next valid value. The alarm for an
// object or instance is cleared by the next valid notification of its observation.
func (m *mapper) reportUnreadable() {
	m.news = news{}
	if d := m.device; d.Cause >= Observed && len(d.Asked) > 0 && len(m.state.Problems) > 0 {
		if p := CommonPath(d.Asked); p.Len() < 3 {
			m.recordNoProblem(failed, p)
		}
	}
	for _, p := range m.device.Unreadable {
		m.raiseProblem(failed, &lwm2m.Node{Path: p}, Time{At: m.now}, "")
	}
}

// unreadableText returns the alarm text for a notification at p, which has the given name, that could not be
// decoded. The text does not quote the value, which may be a secret.
func unreadableText(p lwm2m.Path, name string) string {
	if p.Len() < 3 {
		return "A notification for " + name + " was ignored, because it is malformed or contains values that were not observed."
	}
	return "A notification for " + name + " was ignored, because its value is malformed or does not have the resource's data type."
}
