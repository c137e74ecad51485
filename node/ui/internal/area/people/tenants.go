package ui

import (
	"cmp"
	"encoding/json"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["tenants"] = page{show: showTenants, actions: map[string]formAction{"add": changeAction(addTenant)}}
	pages["tenants/{tenant}"] = page{show: showTenant, actions: map[string]formAction{
		"save": changeAction(saveTenant), "status": changeAction(setTenantStatus), "delete": changeAction(deleteTenant),
	}}
	peopleTabs.add(menuItem{order: 30, name: "Tenants", address: "tenants", needs: access.PlatformAdmin})
	searchItems.add(menuItem{order: 130, name: "Tenants", address: "tenants", needs: access.PlatformAdmin, keywords: "quotas limits"})
}

func tenantAddress(id string) string { return Root + "tenants/" + url.PathEscape(id) }

func tenantPath(v *visit) string { return platform.TenantAddress(v.PathValue("tenant")) }

// tenant is a tenant as the API returns it.
type tenant struct {
	ID, Company, Status string
	CustomProperties    struct{ Quotas map[string]int64 }
}

var quotas = []struct{ name, label string }{
	{"devices", "Devices"}, {"operations", "Waiting operations"}, {"storedBytes", "Stored bytes"}, {"requestsPerSecond", "Requests per second"},
}

// Suspended reports whether the tenant's users and devices are refused.
func (t tenant) Suspended() bool { return t.Status == string(platform.TenantSuspended) }

// Limits lists the tenant's quotas in one line.
func (t tenant) Limits() string {
	var list []string
	for _, q := range quotas {
		if n := t.CustomProperties.Quotas[q.name]; n > 0 {
			list = append(list, words.Number(n)+" "+strings.ToLower(q.label))
		}
	}
	return strings.Join(list, ", ")
}

type tenantsPage struct {
	Sentence string
	Tabs     []tab
	Tenants  []tenant
	Pager    listPager
	Add      *changeForm
	Saved    bool
}

func showTenants(v *visit) (_ view, err error) {
	p := tenantsPage{Sentence: "Tenants", Tabs: v.sectionTabs(peopleTabs), Saved: v.justSaved()}
	p.Tenants, p.Pager, err = getPagedList[tenant](v, platform.TenantsPath, nil, platform.TenantsList)
	if p.Pager == (listPager{}) { // this page has them all
		p.Sentence = words.Count(int64(len(p.Tenants)), "tenant") + " in this cluster"
	}
	p.Add = v.newChangeForm("add", "Add the tenant", "main",
		input{Name: "id", Label: "ID", Required: true, Hint: "The ID cannot be changed later. Users sign in as ID/name."},
		input{Name: "company", Label: "Company"},
		input{Name: "admin", Label: "Name of its first admin", Required: true},
		input{Name: "password", Label: "First password", Type: "password", Required: true})
	return view{template: "tenants", title: "Tenants", section: "people", data: p}, err
}

func addTenant(v *visit) (apiChange, error) {
	if _, err := access.ParseUserName(v.formText("admin")); err != nil { // the API would create the tenant, and then fail to create its admin
		return apiChange{}, invalidInput("The admin's user name is not valid: %s", backend.SentenceOf(err))
	}
	return apiChange{method: http.MethodPost, path: platform.TenantsPath, body: map[string]any{
		"id": v.formText("id"), "company": v.formText("company"), "adminName": v.formText("admin"), "adminPass": password(v.PostFormValue("password")),
	}}, nil
}

type tenantPage struct {
	tenant
	Save, Suspend, Resume, Delete *changeForm
	Saved                         bool
	Storage                       *storageView // nil if the node does not count storage
}

// storageView shows how many bytes a tenant stores.
type storageView struct {
	Sentence       string
	Full, Counting bool
	Kinds          []storedKind // the kinds that use any bytes, largest first
}

type storedKind struct{ Label, Bytes string }

var storedLabels = map[string]string{
	"measurements": "Measurements", "eventsAndAlarms": "Events and alarms", "inventory": "Devices and other objects",
	"deviceState": "Last values and state of devices", "operations": "Operations", "imports": "Imports", "files": "Files and firmware",
	"deadLetters":   "Messages that a target rejected",
	"decoderQueues": "Values waiting for decoders", "definitions": "Device types, settings and users",
}

func newStorageView(use backend.StorageUse) *storageView {
	s := &storageView{Sentence: words.Bytes(use.Bytes), Full: use.Full, Counting: !use.Complete}
	if use.Quota > 0 {
		s.Sentence += " of " + words.Bytes(use.Quota)
	}
	largest := func(a, b string) int { return cmp.Or(cmp.Compare(use.ByKind[b], use.ByKind[a]), cmp.Compare(a, b)) }
	for _, kind := range slices.SortedFunc(maps.Keys(use.ByKind), largest) {
		if bytes := use.ByKind[kind]; bytes > 0 {
			s.Kinds = append(s.Kinds, storedKind{cmp.Or(storedLabels[kind], kind), words.Bytes(bytes)})
		}
	}
	return s
}

// showTenant shows a tenant's quotas and storage. The tenant named "management" cannot be suspended
// or deleted.
func showTenant(v *visit) (view, error) {
	p := tenantPage{Saved: v.justSaved()}
	err := v.get(tenantPath(v), nil, &p.tenant)
	if err == nil {
		err = v.user.Must(access.PlatformAdmin)
	}
	var use backend.StorageUse
	if err == nil && v.get(tenantPath(v)+backend.StoragePath, nil, &use) == nil {
		p.Storage = newStorageView(use)
	}
	inputs := []input{{Name: "company", Label: "Company", Value: p.Company}}
	for _, q := range quotas {
		in := input{Name: q.name, Label: q.label + ", at most", Type: "number"}
		if n := p.CustomProperties.Quotas[q.name]; n > 0 {
			in.Value = strconv.FormatInt(n, 10)
		}
		inputs = append(inputs, in)
	}
	p.Save = v.newChangeForm("save", "Save", "main", inputs...)
	if p.ID != access.Management {
		p.Suspend = v.newChangeForm("status", "Suspend "+p.ID, "red", hiddenInput("status", string(platform.TenantSuspended)))
		p.Resume = v.newChangeForm("status", "Resume this tenant", "", hiddenInput("status", string(platform.TenantActive)))
		p.Delete = v.newChangeForm("delete", "Delete "+p.ID, "red")
	}
	return view{template: "tenant", title: "Tenant " + p.ID, section: "people", data: p}, err
}

// saveTenant builds the request that stores the company and the quotas. It keeps the tenant's other
// custom properties.
func saveTenant(v *visit) (c apiChange, err error) {
	limits := map[string]int64{}
	for _, q := range quotas {
		if v.formText(q.name) == "" {
			limits[q.name] = 0
		} else if limits[q.name], err = v.formNumber(q.name, q.label); err != nil {
			return c, err
		}
	}
	var stored struct{ CustomProperties map[string]json.RawMessage }
	err = v.get(tenantPath(v), nil, &stored)
	custom := map[string]any{} // a PUT replaces all custom properties
	for name, value := range stored.CustomProperties {
		custom[name] = value
	}
	custom["quotas"] = limits
	return apiChange{method: http.MethodPut, path: tenantPath(v), body: map[string]any{"company": v.formText("company"), "customProperties": custom}}, err
}

func setTenantStatus(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodPut, path: tenantPath(v), body: map[string]any{"status": v.formText("status")}}, nil
}

func deleteTenant(v *visit) (apiChange, error) {
	return apiChange{method: http.MethodDelete, path: tenantPath(v), next: Root + "tenants"}, nil
}
