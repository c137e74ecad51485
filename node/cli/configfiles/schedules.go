package configfiles

import (
	"maps"
	"net/http"
	"strings"

	"dormouse/internal/domain/search"
	"dormouse/node/view"
)

// loadSchedules finds none on a node of a release that has no schedules, as happens during a rolling upgrade.
func loadSchedules(s *session, k *kind) ([]object, error) {
	list, err := s.list(k.path, k.list, nil)
	if statusOf(err) == http.StatusNotFound {
		return nil, nil
	}
	return list, err
}

func translateSchedule(body object, t *translator) {
	translateRule(body, t) // both have the field "filter"
	group := strings.TrimSpace(textOf(body["group"]))
	if group == "" {
		return
	}
	if t.to == toIDs && !strings.HasPrefix(group, unnamedPrefix) {
		group = "/" + strings.TrimPrefix(group, "/")
	}
	body["group"] = t.convert("group", group)
}

func prepareSchedule(s *session, wanted, stored *item) error {
	wanted.request = wanted.body
	if err := s.checkSave(wanted); err != nil {
		return err
	}
	maps.Copy(wanted.request, toObject(wanted.body)) // an omitted field would keep its old value
	setDefault(wanted.request, "expiresAfter", "")
	setDefault(wanted.request, "spacing", "")
	resetIncludeUnknown(wanted, stored)
	return nil
}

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
