package app

import (
	"context"
	"math"
	"regexp"
	"strings"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/core/scope"
	"dormouse/node/core/system"
	"dormouse/node/service/selections"
)

// newSelections creates the registry of stored selections, in which the services declare their uses as they are constructed.
func (a *App) newSelections() *selections.Registry {
	return selections.NewRegistry(selections.Options{
		FormatLevel: func() format.Level { return a.env.FormatLevel() },
		Fleet: func(ctx context.Context, tenant string, limit access.DeviceScope) (selections.Fleet, error) {
			fleet := a.fleet.In(tenant)
			if !limit.Limited() {
				return fleet, nil
			}
			visible, err := fleet.ResolveScope(ctx, limit)
			if err != nil {
				return nil, err
			}
			return scope.Narrow(visible, fleet)
		},
	})
}

// selectionsEntry declares the uses that select devices only by the IDs of groups, and returns the registry's entry in the list
// of services.
func (a *App) selectionsEntry() serviceEntry {
	a.selections.Declare(selections.Use{Kind: "users", Noun: "user's limit", IsPassive: true, List: a.listUserLimits})
	a.selections.Declare(selections.Use{Kind: "single sign-on", Noun: "value of --oidc-group", IsPassive: true, List: a.listSignOnLimits})
	a.selections.Declare(selections.Use{Kind: "dynamic groups", Noun: "dynamic group", IsPassive: true, IsNeverBound: true, List: a.listDynamicGroups})
	return serviceEntry{
		Name: "stored selections of devices",
		Run:  func(ctx context.Context) { a.selections.Run(ctx, a.door, a.allTenants, a.logger) },
	}
}

func itemOfGroup(name string, group ids.Object) selections.Item {
	return selections.Item{Name: name, Selections: search.Selections{{Text: search.GroupText(group)}}}
}

func (a *App) listUserLimits(_ context.Context, tenant string) (items []selections.Item, err error) {
	users, err := a.access.Users(system.NodeIn(tenant), "", math.MaxInt)
	for i := range users {
		for _, g := range users[i].Scope.Groups() {
			items = append(items, itemOfGroup(users[i].Name, g.ID))
		}
	}
	return items, err
}

func (a *App) listSignOnLimits(_ context.Context, tenant string) (items []selections.Item, err error) {
	for _, grant := range a.config.SingleSignOn.Groups {
		if grant.Tenant == access.Named(tenant) && grant.DeviceGroup != 0 {
			items = append(items, itemOfGroup("", grant.DeviceGroup))
		}
	}
	return items, nil
}

var (
	groupFunction = regexp.MustCompile(`(?i)(bygroupid|isinhierarchyof)\s*\([^)]*\)`)
	groupArgument = regexp.MustCompile(`\d+`)
)

// listDynamicGroups returns an item for each group that the query of a dynamic group names.
func (a *App) listDynamicGroups(ctx context.Context, tenant string) (items []selections.Item, err error) {
	all, err := a.fleet.In(tenant).DynamicGroups(ctx)
	for _, m := range all {
		query, _ := m.Fragments.Text("c8y_DeviceQueryString") // a query that is not a text names no group
		calls := strings.Join(groupFunction.FindAllString(query, -1), "")
		for _, argument := range groupArgument.FindAllString(calls, -1) {
			id, invalid := ids.ParseObject(argument)
			if invalid == nil {
				items = append(items, itemOfGroup(m.Name, id))
			}
		}
	}
	return items, err
}
