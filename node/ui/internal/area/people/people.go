package ui

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	users := page{show: showPeople, actions: map[string]formAction{"add": changeAction(addUser)}}
	user := page{show: showUser, actions: map[string]formAction{
		"save": changeAction(saveUser), "password": changeAction(setUserPassword), "unlock": changeAction(unlockUser),
		"delete": changeAction(deleteUser), "revoke": changeAction(revokeToken), "enable": changeAction(enableUser),
	}}
	pages["people"], pages["people/users/{user}"] = users, user
	pages["tenants/{tenant}/users"], pages["tenants/{tenant}/users/{user}"] = users, user
	mainMenu.add(menuItem{order: 70, name: "People", address: "people", needs: access.UserRead, icon: "people", section: "people", gap: true})
	peopleTabs.add(menuItem{order: 10, name: "Users", address: "people", needs: access.UserRead})
	searchItems.add(menuItem{order: 110, name: "Users and roles", address: "people", needs: access.UserRead, keywords: "accounts rights permissions"})
}

// roleOptions lists the roles from the lowest to the highest. Each includes those before it.
var roleOptions = []inputOption{
	{"reader", "Reader", "Can view devices and their data"},
	{"operator", "Operator", "Can also send commands and clear alarms"},
	{"device-admin", "Device admin", "Can also register and delete devices, and manage keys, types and firmware"},
	{"tenant-admin", "Tenant admin", "Can also manage users and settings, and read the audit log"},
	{"platform-admin", "Platform admin", "Can also manage tenants and the cluster"},
}

// grantableRoles returns the roles that the signed-in user may grant in a tenant.
func (v *visit) grantableRoles(tenant string) []inputOption {
	return slices.DeleteFunc(slices.Clone(roleOptions), func(o inputOption) bool {
		role, err := access.ParseRoles(o.Value)
		return err != nil || role.In(tenant) != nil || !v.can(role.Permissions())
	})
}

// user is a user as the API returns it.
type user struct {
	UserName, FirstName, LastName, DisplayName, Email string
	Enabled                                           bool
	SingleSignOn                                      *struct{ Issuer, Subject string } // nil for a local user
	LastPasswordChange                                optionalTime
	Groups                                            struct {
		References []struct{ Group struct{ Name string } }
	}
	Address string `json:"-"` // link to the user's page
}

// Role returns the user's highest role.
func (u user) Role() inputOption {
	for _, role := range slices.Backward(roleOptions) {
		for _, r := range u.Groups.References {
			if r.Group.Name == role.Value {
				return role
			}
		}
	}
	if u.SingleSignOn != nil {
		return inputOption{"", "No role", "The user's groups at the identity provider no longer grant access"}
	}
	return inputOption{"", "No role", "Can sign in, but has no other permissions"}
}

// usersTenant returns the tenant that the URL names, or else the signed-in user's own.
func usersTenant(v *visit) string { return cmp.Or(v.PathValue("tenant"), v.user.Tenant) }

func usersPath(v *visit) string { return "/user/" + url.PathEscape(usersTenant(v)) + "/users" }

func userPath(v *visit) string { return usersPath(v) + "/" + url.PathEscape(v.PathValue("user")) }

// usersAddresses returns the URL of the user list, and the prefix of the URLs of single users.
func usersAddresses(v *visit) (list, prefix string) {
	if tenant := usersTenant(v); tenant != v.user.Tenant {
		return tenantAddress(tenant) + "/users", tenantAddress(tenant) + "/users/"
	}
	return Root + "people", Root + "people/users/"
}

type peoplePage struct {
	Sentence string
	Tabs     []tab
	Users    []user
	Pager    listPager
	Add      *changeForm
	Saved    bool
}

// showPeople lists one page of a tenant's users, and offers a form to add one.
func showPeople(v *visit) (_ view, err error) {
	p := peoplePage{Tabs: v.sectionTabs(peopleTabs), Saved: v.justSaved(), Sentence: "Users of " + usersTenant(v)}
	if p.Users, p.Pager, err = getPagedList[user](v, usersPath(v), nil, platform.UsersList); err != nil {
		return view{}, err
	}
	if p.Pager == (listPager{}) {
		p.Sentence = words.Count(int64(len(p.Users)), "user") + " in " + usersTenant(v)
	}
	_, prefix := usersAddresses(v)
	for i := range p.Users {
		p.Users[i].Address = prefix + url.PathEscape(p.Users[i].UserName)
	}
	if v.can(access.UserAdmin) {
		p.Add = v.newChangeForm("add", "Add the user", "main",
			input{Name: "name", Label: "User name", Required: true},
			input{Name: "password", Label: "First password", Type: "password", Required: true, Hint: "Give this password to the user yourself. The server does not email it."},
			input{Name: "role", Label: "Role", Type: "radio", Value: "reader", Options: v.grantableRoles(usersTenant(v))})
	}
	return view{template: "people", title: p.Sentence, section: "people", data: p}, nil
}

func addUser(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPost, path: usersPath(v), body: map[string]any{
		"userName": v.formText("name"), "password": password(v.PostFormValue("password")), "accessRoles": []string{v.formText("role")},
	}}, nil
}

type userPage struct {
	user
	List                           pageLink
	PasswordSet                    words.Moment
	Tokens                         []tokenRow
	RecentChanges                  []auditLine
	Save, Password, Unlock, Delete *changeForm
	Saved                          bool
}

// showUser shows a user. It offers forms only if the signed-in user may grant that user's role.
func showUser(v *visit) (_ view, err error) {
	p := &userPage{Saved: v.justSaved(), List: pageLink{Name: "Users of " + usersTenant(v)}}
	if err := v.get(userPath(v), nil, &p.user); err != nil {
		return view{}, err
	}
	p.List.Address, _ = usersAddresses(v)
	p.PasswordSet = v.clock.Moment(p.LastPasswordChange.Time)
	roles, ownTenant := v.grantableRoles(usersTenant(v)), usersTenant(v) == v.user.Tenant
	if v.can(access.UserAdmin) && (p.Role().Value == "" || slices.Contains(roles, p.Role())) {
		p.addForms(v, roles, ownTenant && p.UserName == v.user.User)
		if ownTenant {
			p.Tokens, err = v.tokenRows(p.UserName)
		}
	}
	if err == nil && ownTenant && v.can(access.AuditRead) {
		p.RecentChanges, err = v.auditLines(url.Values{"user": {v.user.Tenant + "/" + p.UserName}, "pageSize": {"5"}})
	}
	return view{template: "user", title: p.UserName, section: "people", data: p}, err
}

// addForms adds the forms that change a user. Users who look at their own account (self) cannot set
// its password, unlock it or delete it here.
func (p *userPage) addForms(v *visit, roles []inputOption, self bool) {
	signIn := input{Name: "enabled", Label: "Sign-in", Type: "select", Value: "no", Options: []inputOption{{Value: "yes", Label: "Allowed"}, {Value: "no", Label: "Disabled, including all tokens"}}}
	if p.Enabled {
		signIn.Value = "yes"
	}
	if p.SingleSignOn != nil { // the provider decides the rest
		p.Save = v.newChangeForm("enable", "Save", "main", signIn)
		if !self {
			p.Delete = v.newChangeForm("delete", "Delete "+p.UserName, "red")
		}
		return
	}
	p.Save = v.newChangeForm("save", "Save", "main",
		input{Name: "role", Label: "Role", Type: "radio", Value: p.Role().Value, Options: roles}, hiddenInput("was", p.Role().Value), signIn,
		input{Name: "firstName", Label: "First name", Value: p.FirstName}, input{Name: "lastName", Label: "Last name", Value: p.LastName},
		input{Name: "email", Label: "Email", Type: "email", Value: p.Email})
	if self { // users change their own password on their account page, which asks for the old one
		return
	}
	p.Password = v.newChangeForm("password", "Set the password", "", input{Name: "password", Label: "New password", Type: "password", Required: true})
	p.Unlock = v.newChangeForm("unlock", "Unlock", "")
	p.Delete = v.newChangeForm("delete", "Delete "+p.UserName, "red")
}

func saveUser(v *visit) (apiChange, error) {
	body := map[string]any{"firstName": v.formText("firstName"), "lastName": v.formText("lastName"), "email": v.formText("email"), "enabled": v.formText("enabled") == "yes"}
	if role := v.formText("role"); role != v.formText("was") {
		body["accessRoles"] = []string{role}
	}
	return apiChange{method: http.MethodPut, path: userPath(v), body: body}, nil
}

func enableUser(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPut, path: userPath(v), body: map[string]any{"enabled": v.formText("enabled") == "yes"}}, nil
}

func setUserPassword(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPut, path: userPath(v) + "/password", body: map[string]any{"newPassword": password(v.PostFormValue("password"))}}, nil
}

func unlockUser(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: userPath(v) + "/lock"}, nil
}

func deleteUser(v *visit) (apiChange, error) {
	list, _ := usersAddresses(v)
	return apiChange{method: http.MethodDelete, path: userPath(v), next: list}, nil
}
