package operations

import (
	"net/url"
	"time"

	"dormouse/internal/domain/search"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/groups"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// changeInputs returns the fields for the parameters of a change.
func changeInputs(v *web.Visit, c *devicechange.Change) (inputs []web.Input) {
	for _, p := range c.Parameters {
		if p.IsPreset || p.Type == devicechange.Zone {
			continue
		}
		in := web.Input{Name: p.Name, Label: p.Label, Hint: p.Help, Required: p.IsRequired}
		switch p.Type {
		case devicechange.Switch:
			in.Type = "select"
			in.Options = []web.InputOption{{Label: "No"}, {Value: "true", Label: "Yes"}}
		case devicechange.Time:
			in.Type = web.TimeFieldType(v, p.Name)
			in.Hint += " The time zone is " + web.ZoneOf(v.Clock).String() + "."
		case devicechange.Group:
			in.Type = "group"
		}
		if c == devicechange.Unassign {
			in.Value = groupOfFilter(v)
		}
		inputs = append(inputs, in)
	}
	return inputs
}

// readChangeArguments returns the arguments in the posted form, or those of an empty form.
func readChangeArguments(v *web.Visit, c *devicechange.Change) (devicechange.Arguments, error) {
	a := devicechange.Arguments{}
	for _, p := range c.Parameters {
		switch p.Type {
		case devicechange.Switch:
			a[p.Name] = p.IsPreset || v.FormText(p.Name) != ""
		case devicechange.Zone:
			a[p.Name] = web.ZoneOf(v.Clock).String()
		case devicechange.Time:
			at, err := web.ParseTimeField(v, p.Name)
			if err != nil {
				return nil, err
			}
			a[p.Name] = at.Format(time.RFC3339Nano)
		default:
			a[p.Name] = v.FormText(p.Name)
		}
	}
	return a, nil
}

// groupOfFilter returns the path or the name of the group that the device list was showing, or "".
func groupOfFilter(v *web.Visit) string {
	search, _ := search.Parse(v.URL.Query().Get("q")) // reading the selection has reported an invalid filter
	id := fleetview.SelectedGroupID(search)
	if id == "" {
		return fleetview.SelectedGroup(search)
	}
	var table groups.Table
	query := url.Values{"parent": {id}, "withCounts": {"false"}, "pageSize": {"1"}}
	if err := v.Get(groups.TablePath, query, &table); err != nil {
		return "" // the user can still enter the group
	}
	return table.Parent.Path
}
