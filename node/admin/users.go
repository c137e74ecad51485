package admin

import (
	"encoding/json"
	"mime"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// userRoutes are those of people.
func (s *site) userRoutes() []route {
	return inArea("user", []route{
		{id: "getCurrentUser", method: "GET", path: platform.CurrentUserPath, serve: authenticated(s.currentUser), scope: neutral,
			summary: "Show the user who is logged in; Accept: application/vnd.com.nsn.cumulocity.currentuser+json adds the effective roles",
			answer:  shared("User")},
		{id: "updateCurrentUser", method: "PUT", path: platform.CurrentUserPath, serve: authenticated(s.updateCurrentUser), scope: neutral,
			summary: "Change the current user; changing any field other than customProperties requires the permission user:admin", body: shared("UserChange"),
			example: `{"firstName":"Ann"}`, answer: shared("User"), freeMembers: "password"},
		{id: "changePassword", method: "PUT", path: platform.CurrentUserPath + "/password", serve: authenticated(withBody(s.changePassword)), scope: neutral,
			summary: "Change your own password", body: shared("PasswordChange"),
			example: `{"currentUserPassword":"the password of admin","newPassword":"the password of admin"}`, answer: shared("User"), quotaFree: true},
		{id: "getUserByName", method: "GET", path: "/user/{tenant}/userByName/{id}", serve: need(access.UserRead, withInput(s.actingFor, s.getUser)), scope: denied,
			summary: "Show a user by name", answer: shared("User")},
		{id: "listUsers", method: "GET", path: "/user/{tenant}/users", serve: need(access.UserRead, withInput(s.actingFor, s.listUsers)), scope: denied,
			summary: "List users", query: pagingParams + "username contains groups owner onlyDevices", answer: pageSchema("users", shared("User"))},
		{id: "createUser", method: "POST", path: "/user/{tenant}/users", serve: need(access.UserAdmin, withInput(s.actingFor, s.createUser)), scope: denied,
			summary: "Create a user with the roles listed in accessRoles", body: shared("UserChange"),
			example: `{"userName":"ann","password":"a word that nobody guesses","accessRoles":["reader"]}`, status: http.StatusCreated,
			answer: shared("User")},
		{id: "getUser", method: "GET", path: "/user/{tenant}/users/{id}", serve: need(access.UserRead, withInput(s.actingFor, s.getUser)), scope: denied,
			summary: "Show a user", answer: shared("User")},
		{id: "updateUser", method: "PUT", path: "/user/{tenant}/users/{id}", serve: need(access.UserAdmin, withInput(s.actingFor, s.updateUser)), scope: denied,
			summary: "Change a user", body: shared("UserChange"), example: `{"email":"ann@example.com","enabled":true}`, answer: shared("User"),
			freeMembers: "enabled password accessRoles deviceGroups"},
		{id: "deleteUser", method: "DELETE", path: "/user/{tenant}/users/{id}", serve: need(access.UserAdmin, withInput(s.actingFor, s.deleteUser)), scope: denied,
			summary: "Delete a user"},
		{id: "unlockUser", method: "DELETE", path: "/user/{tenant}/users/{id}/lock", serve: need(access.UserAdmin, withInput(s.actingFor, s.unlockUser)), scope: denied,
			summary: "Unlock a user after too many failed logins"},
		{id: "setUserPassword", method: "PUT", path: "/user/{tenant}/users/{id}/password", serve: authenticated(withInput(s.actingFor, s.setPassword)), scope: neutral,
			summary: "Set the password of a user", body: shared("PasswordChange"), example: `{"newPassword":"another word that nobody guesses"}`,
			answer: shared("User"), quotaFree: true},
	})
}

// actingFor is the caller as he acts in the tenant of the address: his own, or any for a
// platform-admin. For others there is no such tenant, whether or not there is.
func (s *site) actingFor(r *http.Request) (*access.Principal, error) {
	by := *callerOf(r)
	id, err := access.ParseTenantID(r.PathValue("tenant"))
	if err == nil && id == by.Tenant {
		return &by, nil
	}
	if err != nil || !by.Permissions.Has(access.PlatformAdmin) {
		return nil, api.Refuse(api.ErrNotFound, "There is no tenant %q.", r.PathValue("tenant"))
	}
	if _, err := s.Access.Tenant(&by, id); err != nil {
		return nil, err
	}
	by.Tenant = id
	return &by, nil
}

// shownUser is a user as the platform shows one.
func shownUser(u *access.User, base string) platform.User {
	shown := platform.User{
		Name: u.Name, FirstName: u.FirstName, LastName: u.LastName, Email: u.Email, Phone: u.Phone, Enabled: u.Enabled,
		PasswordChanged: platform.Stamp(u.PasswordChanged), Custom: ownOf(u.Custom), DeviceGroups: u.Scope.IDs(),
	}
	if u.Identity.Issuer != "" {
		shown.SingleSignOn = &platform.SingleSignOn{Issuer: u.Identity.Issuer, Subject: u.Identity.Subject}
	}
	shown.Link(u.Tenant, base, groupsOf(u.Roles, u.Tenant, base))
	return shown
}

// ownOf is what clients keep with a record, nil for nothing.
func ownOf(o access.Own) json.RawMessage {
	if o == "" {
		return nil
	}
	return json.RawMessage(o)
}

// ownIn is what a body says of it, nil where it says nothing.
func ownIn(raw json.RawMessage) *access.Own {
	if raw == nil {
		return nil
	}
	o := access.Own(raw)
	if o == "{}" {
		o = ""
	}
	return &o
}

func (s *site) userAnswer(r *http.Request, status int, u *access.User, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	shown := s.showUser(r, u)
	a := answer{status: status, media: platform.MediaUser, body: platform.Encode(shown)}
	if status == http.StatusCreated {
		a.location = baseOf(r) + platform.UserAddress(u.Tenant, u.Name)
	}
	return a, nil
}

// currentUser has two shapes, of which a client chooses one by the Accept header.
func (s *site) currentUser(_ http.ResponseWriter, r *http.Request) (answer, error) {
	u, err := s.Access.Self(callerOf(r))
	if err != nil || !accepts(r, platform.MediaCurrentUser) {
		return s.userAnswer(r, http.StatusOK, &u, err)
	}
	shown := s.showUser(r, &u)
	return answer{status: http.StatusOK, media: platform.MediaCurrentUser, body: platform.Encode(shown.AsCurrent(baseOf(r)))}, nil
}

// accepts says that a client asks for a media type of the platform by name.
func accepts(r *http.Request, name string) bool {
	for _, item := range strings.Split(strings.Join(r.Header.Values("Accept"), ","), ",") {
		kind, _, err := mime.ParseMediaType(item)
		if got, ok := platform.MediaName(kind); err == nil && ok && got == name {
			return true
		}
	}
	return false
}

func (s *site) listUsers(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	wanted := q.userFilter()
	if q.err != nil {
		return answer{}, q.err
	}
	read := func(after string, limit int) ([]access.User, error) {
		if wanted != nil {
			limit = maxWhole
		}
		list, err := s.Access.Users(by, after, limit)
		return slices.DeleteFunc(list, func(u access.User) bool { return wanted != nil && !wanted(&u) }), err
	}
	list, err := cut(g.page(), read, func(u *access.User) string { return u.Name })
	inventory := s.preloadGroupsOf(r, by.Tenant, list.Items...)
	item := func(dst []byte, u *access.User, base string) []byte {
		return append(dst, platform.Encode(showUserWith(r.Context(), inventory, u, base))...)
	}
	return pageOf(r, platform.UsersList, platform.MediaUsers, g, list, item, err)
}

func (s *site) getUser(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	u, err := s.Access.User(by, r.PathValue("id"))
	return s.userAnswer(r, http.StatusOK, &u, err)
}

// createUser makes one without roles, unless the body has a list of their names as
// accessRoles: a member of ours, for the platform gives them one by one (see groups).
func (s *site) createUser(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	c, err := platform.ParseNewUser(body)
	if err != nil {
		return answer{}, err
	}
	if c.Password == nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, "The field %q is required, because this server does not send emails for setting a password.", platform.Field("password"))
	}
	roles, err := rolesIn(c.AccessRoles)
	if err != nil {
		return answer{}, err
	}
	n := access.NewUser{
		Name: *c.Name, FirstName: deref(c.FirstName), LastName: deref(c.LastName), Email: deref(c.Email), Phone: deref(c.Phone),
		Password: access.Secret(*c.Password), Disabled: c.Enabled != nil && !*c.Enabled, Roles: deref(roles), Custom: deref(ownIn(c.Custom)),
	}
	blank := shownUser(&access.User{Tenant: by.Tenant, Name: n.Name, FirstName: n.FirstName, LastName: n.LastName}, "")
	if err := platform.CheckUserBody(body, &blank); err != nil {
		return answer{}, err
	}
	limit, err := s.scopeChange(r, by, body, &platform.User{})
	if err != nil {
		return answer{}, err
	}
	n.Scope = deref(limit)
	u, err := s.Access.CreateUser(r.Context(), by, n)
	return s.userAnswer(r, http.StatusCreated, &u, err)
}

// rolesIn are those that a body lists, nil for no list.
func rolesIn(names []string) (*access.Roles, error) {
	if names == nil {
		return nil, nil
	}
	roles, err := access.ParseRoles(names...)
	return &roles, unprocessable(err)
}

// unprocessable is what a client reads of access.ErrInvalid.
func unprocessable(err error) error {
	if err == nil {
		return nil
	}
	return api.Refuse(api.ErrUnprocessable, "%s", api.SentenceOf(err))
}

func deref[T any](p *T) (v T) {
	if p != nil {
		v = *p
	}
	return v
}

func (s *site) updateUser(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	before, err := s.Access.User(by, r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	return s.changeUser(w, r, by, &before)
}

func (s *site) updateCurrentUser(w http.ResponseWriter, r *http.Request) (answer, error) {
	by := *callerOf(r)
	by.Tenant = by.Home
	before, err := s.Access.Self(&by)
	if err != nil {
		return answer{}, err
	}
	return s.changeUser(w, r, &by, &before)
}

// changeUser leaves out what a client writes back as it is: his own settings a user may
// change who may not change the rest.
func (s *site) changeUser(w http.ResponseWriter, r *http.Request, by *access.Principal, before *access.User) (answer, error) {
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	c, err := platform.ParseUserChange(body)
	if err != nil {
		return answer{}, err
	}
	roles, err := rolesIn(c.AccessRoles)
	if err != nil {
		return answer{}, err
	}
	shown := s.showUser(r, before)
	if err := platform.CheckUserBody(body, &shown); err != nil {
		return answer{}, err
	}
	limit, err := s.scopeChange(r, by, body, &shown)
	if err != nil {
		return answer{}, err
	}
	u, err := s.Access.ChangeUser(r.Context(), by, before.Name, access.UserChange{
		FirstName: other(c.FirstName, before.FirstName), LastName: other(c.LastName, before.LastName), Email: other(c.Email, before.Email),
		Phone: other(c.Phone, before.Phone), Enabled: other(c.Enabled, before.Enabled), Roles: roles, Password: (*access.Secret)(c.Password),
		Custom: other(ownIn(c.Custom), before.Custom), Scope: limit,
	}, 0)
	return s.userAnswer(r, http.StatusOK, &u, err)
}

// other is nil for what there is already.
func other[T comparable](p *T, has T) *T {
	if p != nil && *p == has {
		return nil
	}
	return p
}

func (s *site) deleteUser(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	return answer{}, s.Access.RemoveUser(r.Context(), by, r.PathValue("id"), 0)
}

func (s *site) unlockUser(_ http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	return answer{}, s.Access.UnlockUser(r.Context(), by, r.PathValue("id"))
}

// changePassword is of who is logged in, and says the one that he has.
func (s *site) changePassword(_ http.ResponseWriter, r *http.Request, body []byte) (answer, error) {
	old, fresh, err := platform.ParsePasswordChange(body)
	if err != nil {
		return answer{}, err
	}
	by := callerOf(r)
	if err := s.Access.ChangePassword(r.Context(), by, access.Secret(old), access.Secret(fresh)); err != nil {
		return answer{}, err
	}
	u, err := s.Access.Self(by)
	return s.userAnswer(r, http.StatusOK, &u, err)
}

// setPassword is of another user, or one's own as changePassword has it.
func (s *site) setPassword(w http.ResponseWriter, r *http.Request, by *access.Principal) (answer, error) {
	if name, _ := access.ParseUserName(r.PathValue("id")); name == by.User && by.Tenant == by.Home {
		return withBody(s.changePassword)(w, r)
	}
	body, err := readBody(w, r)
	if err != nil {
		return answer{}, err
	}
	_, fresh, err := platform.ParsePasswordChange(body)
	if err != nil {
		return answer{}, err
	}
	u, err := s.Access.ChangeUser(r.Context(), by, r.PathValue("id"), access.UserChange{Password: (*access.Secret)(&fresh)}, 0)
	return s.userAnswer(r, http.StatusOK, &u, err)
}
