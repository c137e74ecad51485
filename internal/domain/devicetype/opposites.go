package devicetype

import "dormouse/internal/domain/rule"

// AlarmSource is a resource whose mapping raises or clears an alarm.
type AlarmSource struct {
	Object, Resource uint16
	When             *rule.Rule // nil if every value raises or clears the alarm
}

type alarmKey struct {
	type_  string
	clears bool
}

// maxOpposites is the maximum number of resources that Opposites returns. It is limited because each of
// them is examined for every mapped value.
const maxOpposites = 16

// indexAlarms adds the resources of the protocol p that raise or clear alarms to s.alarms, keyed by
// alarm type.
func (s *Set) indexAlarms(p *Protocol) {
	for _, r := range p.list {
		if r.Mapping == nil || r.Mapping.Alarm == nil {
			continue
		}
		a := r.Mapping.Alarm
		if key := (alarmKey{a.Type, a.Status == Cleared}); len(s.alarms[key]) < maxOpposites {
			s.alarms[key] = append(s.alarms[key], AlarmSource{p.Object.ID, r.ID, a.When})
		}
	}
}

// Opposites returns the resources whose mappings have the opposite effect on a's alarm type: they clear
// it if a raises it, and raise it if a clears it. The caller must not modify the result.
func (s *Set) Opposites(a *Alarm) []AlarmSource {
	return s.alarms[alarmKey{a.Type, a.Status != Cleared}]
}
