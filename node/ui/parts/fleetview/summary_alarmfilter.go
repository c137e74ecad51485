package fleetview

import (
	"net/url"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/ui/web"
)

// AlarmFilter is the filter of the alarm list. An empty Status selects all alarms that are not
// cleared. Group is the ID of a device group, or "" for all devices. Search is a search filter for the
// devices, whose plain words also match attributes.
type AlarmFilter struct{ Status, Severity, Type, Group, Search string }

// Values returns the filter as parameters for the pages.
func (c AlarmFilter) Values() url.Values {
	return web.NonEmptyQuery("status", c.Status, "severity", c.Severity, "type", c.Type, "group", c.Group, "q", c.Search)
}

// Address returns the URL of the alarm list, or of a page below it, with this filter.
func (c AlarmFilter) Address(below string) string {
	return web.WithQuery(web.Root+"alarms"+below, c.Values())
}

// APIQuery returns the filter as parameters for the API.
func (c AlarmFilter) APIQuery() url.Values {
	q := c.Values()
	if c.Status == "" {
		q.Set("resolved", "false")
	}
	if c.Search != "" {
		q.Set("loose", "true")
		q.Set(IncludeUnknown, "true") // a change selects the same devices as the list
	}
	return q
}

// Matches reports whether the filter selects the alarms of a group.
func (c AlarmFilter) Matches(g *api.AlarmGroup) bool {
	return (c.Severity == "" || c.Severity == g.Severity) && (c.Type == "" || c.Type == g.Type)
}

// Count returns how many open alarms match the filter, and how many of those are not acknowledged. The
// counts in all must be those of the filter's device group.
func (c AlarmFilter) Count(all *api.AlarmGroups) (found, active int64) {
	for i := range all.Groups {
		if g := &all.Groups[i]; c.Matches(g) {
			found += g.Count
			active += g.Active
		}
	}
	for severity, n := range all.Unlisted {
		if c.Matches(&api.AlarmGroup{Severity: severity}) {
			found += n.Count
			active += n.Active
		}
	}
	switch {
	case c == AlarmFilter{Group: c.Group}:
		return all.Total, active
	case c.Status == "":
		return found, active
	case c.Status == "ACTIVE":
		return active, active
	case c.Status == "ACKNOWLEDGED":
		return found - active, 0
	}
	return 0, 0
}

// CompleteCounts returns a summary for which Count is exact with this filter and any status. That is all itself,
// unless the filter has a search, or alarms of its type may be among the unlisted ones.
func (c AlarmFilter) CompleteCounts(v *web.Visit, all *api.AlarmGroups) (*api.AlarmGroups, error) {
	if c.Search == "" && (c.Type == "" || len(all.Unlisted) == 0) {
		return all, nil
	}
	g := api.AlarmGroup{Type: c.Type, Severity: c.Severity}
	for status, count := range map[string]*int64{"ACKNOWLEDGED": &g.Count, "ACTIVE": &g.Active} {
		c.Status = status
		err := v.Get(platform.AlarmsPath+"/count", c.APIQuery(), count)
		if err != nil {
			return nil, err
		}
	}
	g.Count += g.Active
	return &api.AlarmGroups{Total: g.Count, Groups: []api.AlarmGroup{g}}, nil
}

// CanSelectType reports whether a filter can name a type of alarm. The API treats a comma as a separator, and
// the page removes surrounding spaces.
func CanSelectType(alarmType string) bool {
	return !strings.Contains(alarmType, ",") && alarmType == strings.TrimSpace(alarmType)
}

// ChangeQuery returns the API parameters that select the matching alarms for a change of their status. If the new
// status is ACKNOWLEDGED, they select only active alarms.
func (c AlarmFilter) ChangeQuery(to string) url.Values {
	if to == "ACKNOWLEDGED" {
		c.Status = "ACTIVE"
	}
	return c.APIQuery()
}

// ChangePath returns the API path at which a PUT changes the status of the alarms that ChangeQuery selects.
func (c AlarmFilter) ChangePath(to string) string {
	return platform.AlarmsPath + "?" + c.ChangeQuery(to).Encode()
}
