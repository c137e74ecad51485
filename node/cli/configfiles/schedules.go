package configfiles

import (
	"net/http"
	"strings"

	"dormouse/codec/jsontext"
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
		hazards := view.HazardWarnings(textOf(c.wanted.get("command")), view.Interrupts)
		if hazards != nil {
			s.notef("In the %s, %s", c.wanted, strings.Join(append(hazards, s.countScheduled(c)...), " "))
		}
	}
	return nil
}

// countScheduled returns the server's notice about the number of devices to which a change sends hazardous commands. There is
// none if the command and the devices stay the same, or if the user may not make the change.
func (s *session) countScheduled(c *change) (notices []string) {
	k := c.wanted.kind
	method := http.MethodPost
	path := k.path
	if c.stored != nil {
		method = http.MethodPut
		path = k.pathOf(c.wanted.name)
	}
	request := toObject(c.wanted.request)
	_, err := s.translate(k, request, toIDs)
	if err != nil {
		return nil
	}
	plan, err := s.Client.Preview(s.ctx, method, path, request)
	if err != nil {
		return nil
	}
	for _, notice := range plan.Notices {
		notices = append(notices, jsontext.EscapeControls(notice))
	}
	return notices
}
