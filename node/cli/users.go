package cli

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
)

func init() { register(declareUsers) }

func declareUsers(p *people) command {
	generate := func(f *flagSet) { p.generateFlag(f, "password") }
	var groups []string
	return command{
		Use: "users", Short: "manage users and their roles", Topic: cmdtree.Access,
		Long: `The roles, from least to most privileged, are reader, operator, device-admin, tenant-admin and platform-admin.
Each role includes the permissions of the roles before it. The role platform-admin exists only in the management tenant.
Commands that set a password read it from standard input.`,
		Verbs: []command{
			{Use: "list", Short: "list the users and their roles", Run: p.listUsers},
			{Use: "add NAME [ROLE...]", Short: "add a user", Run: func() error { return p.addUser(groups) }, Flags: func(f *flagSet) {
				generate(f)
				f.StringArrayVar(&groups, "group", nil, "limit the user to the device `GROUP` with this path, name or ID, "+
					"and to its subgroups; may be repeated")
			}},
			p.userScopeCommand(),
			{Use: "roles NAME [ROLE...]", Short: "replace the roles of a user", Run: p.setRoles},
			{Use: "password NAME", Short: "set a new password for a user", Run: p.setPassword, Flags: generate},
			{Use: "unlock NAME", Short: "unlock a user who was locked out after too many failed logins", Run: p.unlock},
			{Use: "reset-factor NAME", Short: "remove the second factor of a user who has lost it", Run: p.resetFactor},
			{Use: "enable NAME", Short: "let a disabled user log in again", Run: func() error { return p.enable(true) }},
			{Use: "disable NAME", Short: "prevent a user from logging in", Run: func() error { return p.enable(false) }},
			{Use: "remove NAME", Short: "remove a user", Run: p.removeUser},
		},
	}
}

// users is their address.
func (p *people) users() (string, error) {
	tenant, err := p.tenantID()
	return platform.UsersAddress(tenant), err
}

// user is the address of the one that is named.
func (p *people) user() (string, error) {
	if _, err := p.users(); err != nil {
		return "", err
	}
	return platform.UserAddress(p.tenant, p.arguments[0]), nil
}

func (p *people) listUsers() error {
	path, err := p.users()
	if err != nil {
		return err
	}
	describeGroups := p.newGroupDescriber()
	return printTable(p, path, platform.UsersList, "USER\tROLES\tSTATE\tEMAIL", all, func(u platform.User) []string {
		var roles []string
		for _, r := range u.Groups.References {
			roles = append(roles, r.Group.Name)
		}
		state := "enabled"
		if !u.Enabled {
			state = "disabled"
		}
		rights := orNone(strings.Join(roles, " "))
		if u.DeviceGroups != nil {
			rights += ", limited to " + describeGroups(u.DeviceGroups)
		}
		return []string{shown(u.Name), rights, state, orNone(shown(u.Email))}
	})
}

func (p *people) addUser(groups []string) error {
	path, err := p.users()
	if err != nil {
		return err
	}
	body := platform.UserChange{Name: &p.arguments[0], AccessRoles: p.arguments[1:]}
	if len(groups) > 0 {
		wanted, err := p.findGroupIDs(groups)
		if err != nil {
			return err
		}
		body.DeviceGroups = &wanted
	}
	password, err := p.password()
	if err != nil {
		return err
	}
	body.Password = &password
	if err := p.ask(http.MethodPost, path, body, nil); err != nil {
		return err
	}
	p.told(password)
	return p.say("The user %s/%s was created, and can now log in.", shown(p.tenant), shown(p.arguments[0]))
}

// change updates the user that the first argument names, and prints the message done.
func (p *people) change(c platform.UserChange, done string) error {
	path, err := p.user()
	if err != nil {
		return err
	}
	return p.askAndSay(http.MethodPut, path, c, done, shown(p.arguments[0]))
}

func (p *people) setRoles() error {
	return p.change(platform.UserChange{AccessRoles: p.arguments[1:]}, "The roles of the user %s were replaced.")
}

func (p *people) enable(on bool) error {
	done := "The user %s is enabled, and can log in."
	if !on {
		done = "The user %s is disabled, and can no longer log in."
	}
	return p.change(platform.UserChange{Enabled: &on}, done)
}

func (p *people) setPassword() error {
	password, err := p.password()
	if err != nil {
		return err
	}
	if err := p.change(platform.UserChange{Password: &password}, "The password of the user %s was changed."); err != nil {
		return err
	}
	p.told(password)
	return nil
}

func (p *people) unlock() error {
	path, err := p.user()
	if err != nil {
		return err
	}
	return p.deleteAndSay(path+"/lock", "The user %s is unlocked, and can try to log in again.", shown(p.arguments[0]))
}

func (p *people) removeUser() error {
	path, err := p.user()
	if err != nil {
		return err
	}
	return p.deleteAndSay(path, "The user %s was removed.", shown(p.arguments[0]))
}
