package admin

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/login"
)

// tenantRoutes are those of tenants.
func (s *site) tenantRoutes() []route {
	return inArea("tenant", []route{
		{id: "getCurrentTenant", method: "GET", path: platform.CurrentTenantPath, serve: authenticated(s.currentTenant), scope: neutral,
			summary: "Show the caller's current tenant", answer: shared("CurrentTenant")},
		{id: "listTenants", method: "GET", path: platform.TenantsPath, serve: need(access.PlatformAdmin, s.listTenants), scope: denied,
			summary: "List tenants", query: pagingParams + "company domain parent", answer: pageSchema("tenants", shared("Tenant"))},
		{id: "createTenant", method: "POST", path: platform.TenantsPath, serve: need(access.PlatformAdmin, s.createTenant), scope: denied,
			summary: "Create a tenant, and its first user", body: shared("TenantChange"),
			example: `{"id":"acme","company":"Acme","adminName":"ann","adminPass":"a word that nobody guesses"}`, status: http.StatusCreated,
			answer: shared("Tenant"), quotaFree: true},
		{id: "getTenant", method: "GET", path: platform.TenantsPath + "/{id}", serve: need(access.TenantRead, s.getTenant), scope: denied,
			summary: "Show a tenant", answer: shared("Tenant")},
		{id: "updateTenant", method: "PUT", path: platform.TenantsPath + "/{id}", serve: need(access.TenantAdmin, s.updateTenant), scope: denied,
			summary: "Change a tenant; its quotas are set in customProperties", body: shared("TenantChange"),
			example: `{"company":"Acme","customProperties":{"quotas":{"devices":1000}}}`, answer: shared("Tenant"), quotaFree: true},
		{id: "deleteTenant", method: "DELETE", path: platform.TenantsPath + "/{id}", changesMany: true, serve: need(access.PlatformAdmin, s.deleteTenant), scope: denied,
			summary: "Delete a tenant and all its data; the tenant must not have any managed objects", plans: true,
			parameters: []parameter{{name: api.FromArchiveParameter, schema: tree{"type": "boolean"},
				description: "With true, the next run of dormouse archive also deletes the tenant's readings. By default, an archive keeps them."}}},
	})
}

func shownTenant(t *access.Tenant, base string) platform.Tenant {
	quotas, _ := json.Marshal(api.TenantProperties{Quotas: &t.Quotas}) // numbers alone
	shown := platform.Tenant{
		ID: t.ID, Domain: t.ID, Company: t.Name, Status: platform.TenantActive, Created: platform.Stamp(t.Created), MakesTenants: t.ID == access.Management, Custom: quotas,
	}
	if t.Status == access.Suspended {
		shown.Status = platform.TenantSuspended
	}
	if t.ID != access.Management {
		shown.Parent = access.Management
	}
	shown.Link(base)
	detailsOf(t).addTo(&shown)
	return shown
}

func tenantAnswer(r *http.Request, status int, t *access.Tenant, err error) (answer, error) {
	if err != nil {
		return answer{}, err
	}
	shown := shownTenant(t, baseOf(r))
	a := answer{status: status, media: platform.MediaTenant, body: platform.Encode(shown)}
	if status == http.StatusCreated {
		a.location = baseOf(r) + platform.TenantAddress(t.ID)
	}
	return a, nil
}

// currentTenant is what the platform's client logs in by, so it is for anybody: who may
// not read the tenant is told the name, which he came with.
func (s *site) currentTenant(_ http.ResponseWriter, r *http.Request) (answer, error) {
	by := callerOf(r)
	t, err := s.Access.Tenant(by, by.Tenant)
	if errors.Is(err, access.ErrForbidden) {
		t, err = access.Tenant{ID: by.Tenant, Status: access.Active}, nil
	}
	if err != nil {
		return answer{}, err
	}
	shown := shownTenant(&t, baseOf(r))
	return answer{status: http.StatusOK, media: platform.MediaCurrentTenant, body: platform.Encode(shown.AsCurrent(baseOf(r)))}, nil
}

func (s *site) listTenants(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	g := q.paging(platform.DefaultPageSize)
	wanted := q.tenantFilter()
	if q.err != nil {
		return answer{}, q.err
	}
	read := func(after string, limit int) ([]access.Tenant, error) {
		if wanted != nil {
			limit = maxWhole
		}
		list, err := s.Access.Tenants(callerOf(r), after, limit)
		return slices.DeleteFunc(list, func(t access.Tenant) bool {
			shown := shownTenant(&t, baseOf(r))
			return wanted != nil && !wanted(&shown)
		}), err
	}
	list, err := cut(g.page(), read, func(t *access.Tenant) string { return t.ID })
	item := func(dst []byte, t *access.Tenant, base string) []byte {
		return append(dst, platform.Encode(shownTenant(t, base))...)
	}
	return pageOf(r, platform.TenantsList, platform.MediaTenants, g, list, item, err)
}

func (s *site) getTenant(_ http.ResponseWriter, r *http.Request) (answer, error) {
	t, err := s.Access.Tenant(callerOf(r), r.PathValue("id"))
	return tenantAnswer(r, http.StatusOK, &t, err)
}

// wantedTenant reads the body of a POST, or of a PUT of a tenant as it is.
func wantedTenant(w http.ResponseWriter, r *http.Request, is *access.Tenant) (c platform.TenantChange, own api.TenantProperties, err error) {
	body, err := readBody(w, r)
	if err == nil {
		c, err = platform.ParseTenantChange(body)
	}
	if err == nil {
		shown := shownTenant(is, baseOf(r))
		err = platform.CheckTenantBody(body, &shown)
	}
	if err == nil {
		own.Quotas, err = changedQuotas(is.Quotas, c.Custom)
	}
	return c, own, err
}

// changedQuotas returns the quotas with the values in the customProperties of a request, or nil if those have no quotas.
func changedQuotas(quotas access.Quotas, customProperties json.RawMessage) (*access.Quotas, error) {
	properties, _ := platform.ParseFragments(customProperties) // the request may have none
	raw := properties.Get("quotas")
	if raw == nil {
		return nil, nil
	}
	named, err := platform.ParseFragments(raw)
	isNull := func(f platform.Fragment) bool { return string(f.Raw) == "null" }
	if err != nil || slices.ContainsFunc(named, isNull) {
		return nil, api.RefuseField(api.ErrUnprocessable, "customProperties.quotas", "must be an object with numbers. To lift a quota, set it to 0.")
	}
	err = jsonobject.Decode(raw, &quotas)
	if err != nil {
		return nil, api.RefuseField(api.ErrUnprocessable, "customProperties.quotas", "%v", err)
	}
	return &quotas, nil
}

// createTenant makes a tenant and, where the body names one, its first user, a
// tenant-admin.
func (s *site) createTenant(w http.ResponseWriter, r *http.Request) (answer, error) {
	c, own, err := wantedTenant(w, r, &access.Tenant{})
	if err != nil {
		return answer{}, err
	}
	said, err := tenantDetails{}.withChange(&c)
	if err != nil {
		return answer{}, err
	}
	first := access.NewUser{Name: deref(c.AdminName), Email: deref(c.AdminEmail), Password: access.Secret(deref(c.AdminPassword)), Roles: access.RoleTenantAdmin}
	if (first.Name == "") != (first.Password == "") {
		return answer{}, api.Refuse(api.ErrUnprocessable, "%s and %s must be specified together, because this server does not send emails for setting a password.", platform.Field("adminName"), platform.Field("adminPass"))
	}
	if c.Status != nil && *c.Status != platform.TenantActive {
		return answer{}, api.RefuseField(api.ErrUnprocessable, "status", "a new tenant must be ACTIVE. You can suspend the tenant after creating it.")
	}
	if first.Name != "" { // before the tenant is there
		if err := access.CheckPassword(first.Name, first.Password); err != nil {
			return answer{}, unprocessable(err)
		}
		if login.IsCommonPassword(string(first.Password)) {
			return answer{}, login.ErrCommonPassword
		}
	}
	n := access.NewTenant{ID: deref(c.ID), Name: deref(c.Company), Quotas: deref(own.Quotas)}
	if n.ID == "" {
		n.ID = fmt.Sprintf("t%08d", rand.N(100_000_000))
	}
	if n.Details, err = said.encode(); err != nil {
		return answer{}, err
	}
	by := *callerOf(r)
	t, err := s.Access.CreateTenant(r.Context(), &by, n, consentOf(r)...)
	if err == nil && first.Name != "" {
		by.Tenant = t.ID
		if _, err = s.Access.CreateUser(r.Context(), &by, first); err != nil {
			return answer{}, fmt.Errorf("the tenant %s was created, but its first user could not be created: %w", t.ID, err)
		}
	}
	return tenantAnswer(r, http.StatusCreated, &t, err)
}

func (s *site) updateTenant(w http.ResponseWriter, r *http.Request) (answer, error) {
	is, err := s.Access.Tenant(callerOf(r), r.PathValue("id"))
	if err != nil {
		return answer{}, err
	}
	c, own, err := wantedTenant(w, r, &is)
	if err != nil {
		return answer{}, err
	}
	if c.ID != nil && !strings.EqualFold(*c.ID, is.ID) || c.AdminPassword != nil {
		return answer{}, api.Refuse(api.ErrUnprocessable, "This request cannot change a tenant's id or %s. To change a password, update the user instead.", platform.Field("adminPass"))
	}
	before := detailsOf(&is)
	if c.Domain != nil && before.Domain == "" && strings.EqualFold(*c.Domain, is.ID) {
		c.Domain = nil // it was shown so
	}
	after, err := before.withChange(&c)
	if err != nil {
		return answer{}, err
	}
	kept, err := after.encode()
	if err != nil {
		return answer{}, err
	}
	change := access.TenantChange{Name: c.Company, Quotas: own.Quotas}
	if c.Status != nil {
		status := access.Active
		if *c.Status == platform.TenantSuspended {
			status = access.Suspended
		}
		change.Status = &status
	}
	revision := uint64(0)
	if kept != is.Details {
		change.Details, revision = &kept, is.Revision // a change between the two would be lost
	}
	t, err := s.Access.ChangeTenant(r.Context(), callerOf(r), is.ID, change, revision)
	return tenantAnswer(r, http.StatusOK, &t, err)
}

// deleteTenant removes one that has no devices and objects any more: what it has would be
// nobody's.
func (s *site) deleteTenant(_ http.ResponseWriter, r *http.Request) (answer, error) {
	t, err := s.Access.Tenant(callerOf(r), r.PathValue("id"))
	if errors.Is(err, api.ErrNotFound) && r.URL.Query().Has(api.FromArchiveParameter) {
		err = api.Refuse(api.ErrNotFound, "There is no tenant %.40q. To delete the readings of a removed tenant, run %s.", r.PathValue("id"), eraseTenantLater)
	}
	if err != nil {
		return answer{}, err
	}
	if err := s.checkTenantIsEmpty(r.Context(), t.ID); err != nil {
		return answer{}, err
	}
	q := parseQuery(r.URL.RawQuery)
	fromArchive := q.bool(api.FromArchiveParameter)
	if q.err != nil {
		return answer{}, q.err
	}
	plan, retracts, err := s.planTenantRemoval(&t, fromArchive)
	if err == nil && retracts {
		err = s.requireUpgradedNodes(r.Context(), "delete a tenant from archives")
	}
	if err != nil {
		return answer{}, err
	}
	return planned(plan, func(api.Consent) (answer, error) {
		err := s.Bulk(t.ID).Retire(r.Context())
		if err == nil && retracts { // while the tenant exists, so that a request that fails can be repeated
			err = s.retractTenant(r, &t)
		}
		if err != nil {
			return answer{}, err
		}
		return answer{}, s.Access.RemoveTenant(r.Context(), callerOf(r), t.ID, t.Revision)
	})
}
