package cli

import (
	"context"
	"net/http"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/node/view/groupedit"
)

// userScopeCommand declares the command that shows or changes the device groups to which a user is limited.
func (p *people) userScopeCommand() command {
	var all, none bool
	return command{
		Use: "scope NAME [GROUP...]", Short: "limit a user to device groups, or show the current limit",
		Long: `A limited user sees only the devices in the given groups and their subgroups, and must be a reader or an operator.
Specify each group by its path, its name or its ID. The groups replace those that the user had before.
Without groups and flags, the command shows the current limit.`,
		Flags: func(f *flagSet) {
			f.BoolVar(&all, "all", false, "remove the limit, so that the user sees all devices of the tenant")
			f.BoolVar(&none, "none", false, "limit the user to no group, so that the user sees no device")
		},
		Run: func() error { return p.scopeUser(p.arguments[1:], all, none) },
	}
}

func (p *people) scopeUser(groups []string, all, none bool) error {
	if all && none || (all || none) && len(groups) > 0 {
		return wrong("specify only one of the following: a list of groups, --all or --none")
	}
	path, err := p.user()
	if err != nil {
		return err
	}
	var user platform.User
	if all || none || len(groups) > 0 {
		var wanted []string // nil removes the limit
		if !all {
			if wanted, err = p.findGroupIDs(groups); err != nil {
				return err
			}
		}
		err = p.ask(http.MethodPut, path, platform.UserChange{DeviceGroups: &wanted}, &user)
	} else {
		err = p.ask(http.MethodGet, path, nil, &user)
	}
	if err != nil {
		return err
	}
	if user.DeviceGroups == nil {
		return p.say("The user %s sees all devices of the tenant.", shown(user.Name))
	}
	return p.say("The user %s is limited to %s.", shown(user.Name), p.newGroupDescriber()(user.DeviceGroups))
}

// findGroupIDs returns the IDs of the device groups that command-line arguments name. The result is never nil.
func (p *people) findGroupIDs(names []string) ([]string, error) {
	list := []string{}
	if len(names) == 0 {
		return list, nil
	}
	c := p.api.client()
	tree, err := groupedit.Load(context.Background(), c)
	if err != nil {
		return nil, p.api.explain(err)
	}
	for _, name := range names {
		group, err := tree.Lookup(context.Background(), c, name)
		if err != nil {
			return nil, p.api.explain(err)
		}
		list = append(list, group.ID)
	}
	return list, nil
}

// newGroupDescriber returns a function that lists device groups by their paths. It reads the groups once, when
// they are first needed. If that fails, it lists their IDs.
func (p *people) newGroupDescriber() func(groups []string) string {
	load := sync.OnceValues(func() (groupedit.Tree, error) { return groupedit.Load(context.Background(), p.api.client()) })
	return func(groups []string) string {
		if len(groups) == 0 {
			return "no group"
		}
		tree, _ := load()
		var paths []string
		for _, id := range groups {
			if group, err := tree.ByID(id); err == nil {
				id = group.Path
			}
			paths = append(paths, shown(id))
		}
		return strings.Join(paths, ", ")
	}
}
