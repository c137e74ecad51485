package configfiles

import (
	"dormouse/internal/domain/search"
	"dormouse/node/view"
)

// reviewSchedules checks the groups of schedules, all of which must exist, and points out hazardous commands.
func reviewSchedules(s *session, changes []*change) error {
	for _, c := range changes {
		if c.wanted == nil {
			continue
		}
		for _, f := range c.wanted.refs.filters {
			parsed, err := search.ParseStrict(f.text)
			if err == nil {
				_, err = s.groups.tree.Resolve(&parsed)
			}
			if err != nil {
				s.report(c.wanted, invalid(f.field, "%v", err))
			}
		}
		for _, warning := range view.HazardWarnings(textOf(c.wanted.get("command")), view.Interrupts) {
			s.notef("In the %s, %s", c.wanted, warning)
		}
	}
	return nil
}
