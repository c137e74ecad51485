package users

import (
	"cmp"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// roleOptions lists the roles from the lowest to the highest. Each includes those before it.
var roleOptions = []web.InputOption{
	{Value: "reader", Label: "Reader", Hint: "Can view devices and their data"},
	{Value: "operator", Label: "Operator", Hint: "Can also send commands and clear alarms"},
	{
		Value: "device-admin", Label: "Device admin",
		Hint: "Can also add and delete devices, and manage keys, types and firmware",
	},
	{Value: "tenant-admin", Label: "Tenant admin", Hint: "Can also manage users and settings, and read the audit log"},
	{Value: "platform-admin", Label: "Platform admin", Hint: "Can also manage tenants and the cluster"},
}

// grantableRoles returns the roles that the signed-in user may grant in a tenant.
func grantableRoles(v *web.Visit, tenant string) []web.InputOption {
	return slices.DeleteFunc(slices.Clone(roleOptions), func(o web.InputOption) bool {
		role, err := access.ParseRoles(o.Value)
		return err != nil || role.In(tenant) != nil || !v.CanInScope(role.Permissions())
	})
}

// user is a user with what the pages show beside the API's fields.
type user struct {
	platform.User
	Address    string   // link to the user's page
	GroupPaths []string // see nameGroups
	Factor     login.FactorStatus
	LastSignIn words.Moment // zero if the audit log has none, or may not be read
}

// IsLockedOut reports whether failed logins block the user at the moment.
func (u user) IsLockedOut() bool { return !u.Factor.LockedUntil.IsZero() }

// describeUsers adds the link, the device groups and the state of the login to each user.
func describeUsers(v *web.Visit, list ...platform.User) ([]user, error) {
	_, prefix := usersAddresses(v)
	var signIns login.SignIns
	if v.Can(access.AuditRead) {
		err := v.Get(login.SignInsPath(usersTenant(v)), nil, &signIns)
		if err != nil {
			return nil, err
		}
	}
	users := make([]user, len(list))
	for i := range list {
		name := url.PathEscape(list[i].Name)
		users[i] = user{User: list[i], Address: prefix + name, LastSignIn: v.Clock.Moment(signIns.Last[list[i].Name])}
		err := v.Get(usersPath(v)+"/"+name+"/secondFactor", nil, &users[i].Factor)
		if err != nil {
			return nil, err
		}
	}
	nameGroups(v, users)
	return users, nil
}

// Role returns the user's highest role.
func (u user) Role() web.InputOption {
	for _, role := range slices.Backward(roleOptions) {
		for _, r := range u.Groups.References {
			if r.Group.Name == role.Value {
				return role
			}
		}
	}
	if u.SingleSignOn != nil {
		return web.InputOption{
			Value: "", Label: "No role", Hint: "The user's groups at the identity provider no longer grant access",
		}
	}
	return web.InputOption{Value: "", Label: "No role", Hint: "Can sign in, but has no other permissions"}
}

// usersTenant returns the tenant that the URL names, or else the signed-in user's own.
func usersTenant(v *web.Visit) string { return cmp.Or(v.PathValue("tenant"), v.User.Tenant) }

func usersPath(v *web.Visit) string { return "/user/" + url.PathEscape(usersTenant(v)) + "/users" }

func userPath(v *web.Visit) string { return usersPath(v) + "/" + url.PathEscape(v.PathValue("user")) }

// usersAddresses returns the URL of the user list, and the prefix of the URLs of single users.
func usersAddresses(v *web.Visit) (list, prefix string) {
	if tenant := usersTenant(v); tenant != v.User.Tenant {
		return web.TenantURL(tenant) + "/users", web.TenantURL(tenant) + "/users/"
	}
	return web.Root + "people", web.Root + "people/users/"
}

// auditAddress returns the URL of the audit log of the tenant whose users the page shows.
func auditAddress(v *web.Visit) string {
	if v.OtherTenant() != "" {
		return web.TenantURL(v.OtherTenant()) + "/audit"
	}
	return web.Root + "people/audit"
}

// peopleTabs returns the tabs of the section "Users". Those of another tenant all stay in that tenant. Its tokens are on the
// pages of their users.
func peopleTabs(v *web.Visit) []web.Tab {
	if v.OtherTenant() == "" {
		return v.SectionTabs(v.Site.Catalog.PeopleTabs)
	}
	below := strings.TrimPrefix(web.TenantURL(v.OtherTenant()), web.Root)
	return v.SectionTabs(web.Menu{
		{Name: "Users", Address: below + "/users"}, {Name: "Login policy", Address: below + "/policy"},
		{Name: "Audit log", Address: below + "/audit"},
	})
}

type peoplePage struct {
	Audit      string // link to the audit log
	Sentence   string
	Tabs       []web.Tab
	Search     string
	Users      []user
	HasSignIns bool // the signed-in user may see when the others have signed in
	Pager      web.Pager
	Add        *web.ChangeForm
}

// showPeople lists one page of a tenant's users, and offers a form to add one.
func showPeople(v *web.Visit) (web.View, error) {
	p := peoplePage{
		Tabs: peopleTabs(v), Audit: auditAddress(v), Sentence: "Users of " + usersTenant(v),
		Search: strings.TrimSpace(v.URL.Query().Get("q")), HasSignIns: v.Can(access.AuditRead),
	}
	query := url.Values{}
	if p.Search != "" {
		query.Set("contains", p.Search)
	}
	list, pager, err := web.LoadPagedList[platform.User](v, usersPath(v), query, platform.UsersList)
	if err == nil {
		p.Users, err = describeUsers(v, list...)
	}
	if err != nil {
		return web.View{}, err
	}
	p.Pager = pager
	if p.Pager == (web.Pager{}) && p.Search == "" {
		p.Sentence = words.Count(int64(len(p.Users)), "user") + " in " + usersTenant(v)
	}
	if v.Can(access.UserAdmin) {
		inputs := []web.Input{
			{Name: "name", Label: "User name", Field: "userName", Required: true},
			{
				Name: "password", Label: "First password", Type: "password", Required: true,
				Hint: "Give this password to the user yourself. The server does not email it.",
			},
			{Name: "role", Label: "Role", Field: "accessRoles", Type: "radio", Value: "reader", Options: grantableRoles(v, usersTenant(v))},
		}
		p.Add = web.NewChangeForm(v, "add", "Add the user", "main", append(inputs, scopeInputs(v, &user{})...)...)
	}
	return web.View{Template: "people", Title: p.Sentence, Section: "people", Data: p}, nil
}

func addUser(v *web.Visit) (web.APIChange, error) {
	_, err := access.ParseUserName(v.FormText("name"))
	if err != nil {
		return web.APIChange{}, web.InvalidField("name", "Enter 1 to %d characters. A user name must contain only letters, digits and - _ . @ +", access.MaxUserName)
	}
	change := platform.UserChange{
		Name: new(v.FormText("name")), Password: new(v.PostFormValue("password")), AccessRoles: []string{v.FormText("role")},
	}
	err = addScope(v, &change)
	return web.APIChange{Method: http.MethodPost, Path: usersPath(v), Body: change, Secrets: []string{"password"}}, err
}

type userPage struct {
	user
	List                           web.Link
	PasswordSet                    words.Moment
	Tokens                         []tokenRow
	Changes, Activity              []auditlog.Line // what was changed about the user, and what the user has done
	Audit                          string          // link to the audit log
	Save, Password, Unlock, Delete *web.ChangeForm
	ResetFactor                    *web.ChangeForm
}

// showUser shows a user. It offers forms only if the signed-in user may grant that user's role.
func showUser(v *web.Visit, vocabulary auditlog.Vocabulary) (_ web.View, err error) {
	p := &userPage{List: web.Link{Name: "Users of " + usersTenant(v)}}
	var stored platform.User
	err = v.Get(userPath(v), nil, &stored)
	if err != nil {
		return web.View{}, err
	}
	described, err := describeUsers(v, stored)
	if err != nil {
		return web.View{}, err
	}
	p.user = described[0]
	p.List.Address, _ = usersAddresses(v)
	p.PasswordSet = v.Clock.Moment(p.PasswordChanged.Time)
	roles := grantableRoles(v, usersTenant(v))
	ownTenant := usersTenant(v) == v.User.Tenant
	inTenant, err := v.InShownTenant()
	if err != nil {
		return web.View{}, err
	}
	if v.Can(access.UserAdmin) && (p.Role().Value == "" || slices.Contains(roles, p.Role())) {
		p.addForms(v, roles, ownTenant && p.Name == v.User.User)
		p.Tokens, err = tokenRows(inTenant, p.Name)
	}
	if err == nil && v.Can(access.AuditRead) {
		p.Audit = auditAddress(v)
		err = p.addHistory(inTenant, vocabulary)
	}
	if !ownTenant {
		auditlog.KeepLinksIn(v.OtherTenant(), p.Changes)
		auditlog.KeepLinksIn(v.OtherTenant(), p.Activity)
	}
	return web.View{Template: "user", Title: p.Name, Section: "people", Data: p}, err
}

// historyLength is the number of audit entries in each list on a user's page.
const historyLength = 5

// addHistory adds the newest audit entries about the user, and the newest ones by the user.
func (p *userPage) addHistory(v *web.Visit, vocabulary auditlog.Vocabulary) (err error) {
	subject := "user/" + p.Name
	query := url.Values{"activity": {"user."}, "contains": {subject}, "pageSize": {strconv.Itoa(web.PageSize)}}
	var about []auditlog.Record
	for len(about) < historyLength {
		records, next, err := web.GetListPage[auditlog.Record](v, platform.AuditPath, platform.AuditRecordsList, query)
		if err != nil {
			return err
		}
		// The API also finds the users whose names only begin with this one.
		about = append(about, slices.DeleteFunc(records, func(r auditlog.Record) bool { return r.Details.Subject != subject })...)
		if next == "" {
			break
		}
		query.Set("cursor", next)
	}
	p.Changes = auditlog.Sentences(v, vocabulary, about[:min(len(about), historyLength)])
	p.Activity, err = auditlog.LoadLines(v, vocabulary,
		url.Values{"user": {v.User.Tenant + "/" + p.Name}, "pageSize": {strconv.Itoa(historyLength)}})
	return err
}

// addForms adds the forms that change a user. Users who look at their own account (self) cannot set
// its password, unlock it or delete it here.
func (p *userPage) addForms(v *web.Visit, roles []web.InputOption, self bool) {
	signIn := web.Input{
		Name: "enabled", Label: "Sign-in", Type: "select", Value: "no",
		Options: []web.InputOption{
			{Value: "yes", Label: "Allowed"}, {Value: "no", Label: "Disabled, including all tokens"},
		},
	}
	if p.Enabled {
		signIn.Value = "yes"
	}
	if p.SingleSignOn != nil { // the identity provider manages the user's other properties
		p.Save = web.NewEditForm(v, "enable", "Save", "main", signIn)
		if !self {
			p.Delete = web.NewChangeForm(v, "delete", "Delete "+p.Name, "red")
		}
		return
	}
	p.Save = web.NewEditForm(v, "save", "Save", "main", slices.Concat(
		[]web.Input{
			{Name: "role", Label: "Role", Field: "accessRoles", Type: "radio", Value: p.Role().Value, Options: roles},
		},
		scopeInputs(v, &p.user),
		[]web.Input{
			signIn,
			{Name: "firstName", Label: "First name", Value: p.FirstName},
			{Name: "lastName", Label: "Last name", Value: p.LastName},
			{Name: "email", Label: "Email", Type: "email", Value: p.Email},
		})...)
	if self { // users change their own password on their account page, which asks for the old one
		return
	}
	p.Password = web.NewChangeForm(v, "password", "Set the password", "",
		web.Input{Name: "password", Label: "New password", Field: "newPassword", Type: "password", Required: true})
	if p.Factor.Enrolled {
		p.ResetFactor = web.NewChangeForm(v, "reset", "Reset the second factor", "")
	}
	p.Unlock = web.NewChangeForm(v, "unlock", "Unlock", "")
	p.Delete = web.NewChangeForm(v, "delete", "Delete "+p.Name, "red")
}

func saveUser(v *web.Visit) (web.APIChange, error) {
	change := platform.UserChange{
		FirstName: new(v.FormText("firstName")), LastName: new(v.FormText("lastName")), Email: new(v.FormText("email")),
		Enabled: new(v.FormText("enabled") == "yes"),
	}
	if web.IsEdited(v, "role") { // the form shows only the highest of the user's roles
		change.AccessRoles = []string{v.FormText("role")}
	}
	err := addScope(v, &change)
	return web.APIChange{Method: http.MethodPut, Path: userPath(v), Body: change}, err
}

func enableUser(v *web.Visit) (web.APIChange, error) {
	change := platform.UserChange{Enabled: new(v.FormText("enabled") == "yes")}
	return web.APIChange{Method: http.MethodPut, Path: userPath(v), Body: change}, nil
}

func setUserPassword(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{
		Method: http.MethodPut, Path: userPath(v) + "/password",
		Body: platform.PasswordChange{New: v.PostFormValue("password")}, Secrets: []string{"newPassword"},
	}, nil
}

func unlockUser(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: userPath(v) + "/lock"}, nil
}

func resetFactor(v *web.Visit) (web.APIChange, error) {
	return web.APIChange{Method: http.MethodDelete, Path: userPath(v) + "/secondFactor"}, nil
}

func deleteUser(v *web.Visit) (web.APIChange, error) {
	list, _ := usersAddresses(v)
	return web.APIChange{Method: http.MethodDelete, Path: userPath(v), Next: list}, nil
}

// revokeTokenOfUser revokes a token in the tenant of the user whose page is shown.
func revokeTokenOfUser(v *web.Visit) (string, error) {
	inTenant, err := v.InShownTenant()
	if err != nil {
		return "", err
	}
	next, err := web.ChangeAction(revokeToken)(inTenant)
	v.Command = inTenant.Command
	return next, err
}
