package firmware

import "dormouse/internal/participant"

// A device may number its instances anew, as at a restart. So the name decides in each reading.

// followInstances reports that the job goes on with a reading. If the item's instance is gone or another's,
// it begins with a survey, or goes to the new number once the device was told to install.
func (m machine) followInstances(all readings) bool {
	i := m.current()
	if i == nil || i.standsIn || m.kind == firmwareKind || m.Stage == Cancelled {
		return true
	}
	for n := range m.list.items {
		if other := &m.list.items[n]; other.kind == componentKind && m.kind == componentKind {
			if r, found := all.named(other.Name); found {
				other.instance = r.instance
			}
		}
	}
	here, exists := all.of(m.instance)
	there, found := all.find(func(r reading) bool { return r.name == i.Name && (m.kind == componentKind || r.version == i.Version) })
	switch {
	case here.name == i.Name:
	case m.Stage >= Install && found && !i.remove:
		m.instance = there.instance
	case m.kind == packageKind && (m.Stage >= Install || !here.installed && (exists || i.remove)): // it is empty, or its package has a name of its own
	case m.kind == componentKind && here.name == "" && !found: // the reading fails
	case m.Stage >= Install || m.list.losses >= maxRetries:
		m.failFor(participant.NotInstalled, "The device shows %.60q in its place, /%d/%d.", here.name, m.layout().object, m.instance)
		return false
	default:
		m.list.losses++
		i.progress = open
		m.beginSurvey(m.kind)
		return false
	}
	return true
}
