package users

import (
	"cmp"
	"encoding/json"
	"maps"
	"math"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

func tenantPath(v *web.Visit) string { return platform.TenantAddress(v.PathValue("tenant")) }

// tenant adds the wording of the pages to a tenant.
type tenant struct{ platform.Tenant }

// quotaField is the field of a form for one quota.
type quotaField struct {
	name, label string
	value       *int64
}

// storageQuota names the quota whose value is a size.
const storageQuota = "storedBytes"

// describe returns the quota with its unit, such as "500 devices".
func (q quotaField) describe() string {
	if q.name == storageQuota {
		return human.Bytes(*q.value) + " of " + strings.ToLower(q.label)
	}
	return words.Number(*q.value) + " " + strings.ToLower(q.label)
}

func (q quotaField) input() web.Input {
	in := web.Input{Name: q.name, Label: q.label + ", at most", Type: "number"}
	if *q.value > 0 {
		in.Value = strconv.FormatInt(*q.value, 10)
	}
	if q.name != storageQuota {
		return in
	}
	in.Type = ""
	in.Hint = "A size such as 500 MB or 20 GB."
	if *q.value > 0 {
		in.Value = exactSize(*q.value)
	}
	return in
}

// parse sets the quota to the value in the posted form.
func (q quotaField) parse(v *web.Visit) (err error) {
	if q.name != storageQuota {
		*q.value, err = web.ParseNumber(v, q.name)
		return err
	}
	text := v.FormText(q.name)
	size, err := humanize.ParseBytes(text)
	// The library ignores commas, so it would read 1,5 GB as 15 GB. A size of 0 would remove the limit.
	if err != nil || size > math.MaxInt64 || strings.Contains(text, ",") || size == 0 && text != "0" {
		return web.InvalidField(q.name, "enter a size such as 500 MB or 1.5 GB.")
	}
	*q.value = int64(size)
	return nil
}

// exactSize formats a size in the largest unit that divides it evenly, so that saving a form does not round it.
func exactSize(bytes int64) string {
	for _, unit := range []string{"TB", "TiB", "GB", "GiB", "MB", "MiB", "kB"} {
		size, _ := humanize.ParseBytes("1" + unit) // the units are valid
		if bytes%int64(size) == 0 {
			return strconv.FormatInt(bytes/int64(size), 10) + " " + unit
		}
	}
	return strconv.FormatInt(bytes, 10) + " B"
}

func quotaFields(q *access.Quotas) []quotaField {
	return []quotaField{
		{"devices", "Devices", &q.Devices}, {"operations", "Waiting operations", &q.Operations},
		{storageQuota, "Stored data", &q.Stored}, {"requestsPerSecond", "Requests per second", &q.Rate},
	}
}

func (t tenant) quotas() []quotaField {
	var properties api.TenantProperties
	_ = json.Unmarshal(t.Custom, &properties) // a tenant without properties has no quotas
	return quotaFields(cmp.Or(properties.Quotas, new(access.Quotas)))
}

// Suspended reports whether the tenant is suspended, so that its users and devices are rejected.
func (t tenant) Suspended() bool { return t.Status == platform.TenantSuspended }

// Limits lists the tenant's quotas in one line.
func (t tenant) Limits() string {
	var list []string
	for _, q := range t.quotas() {
		if *q.value > 0 {
			list = append(list, q.describe())
		}
	}
	return strings.Join(list, ", ")
}

type tenantsPage struct {
	Sentence string
	Tabs     []web.Tab
	Tenants  []tenant
	Pager    web.Pager
	Add      *web.ChangeForm
}

func showTenants(v *web.Visit) (_ web.View, err error) {
	p := tenantsPage{Sentence: "Tenants", Tabs: v.SectionTabs(v.Site.Catalog.PeopleTabs)}
	p.Tenants, p.Pager, err = web.LoadPagedList[tenant](v, platform.TenantsPath, nil, platform.TenantsList)
	if p.Pager == (web.Pager{}) { // all tenants fit on this page
		p.Sentence = words.Count(int64(len(p.Tenants)), "tenant") + " in this cluster"
	}
	p.Add = web.NewChangeForm(v, "add", "Add the tenant", "main",
		web.Input{
			Name: "id", Label: "ID", Required: true, Hint: "The ID cannot be changed later. Users sign in as ID/name.",
		},
		web.Input{Name: "company", Label: "Company"},
		web.Input{Name: "admin", Field: "adminName", Label: "Name of its first admin", Required: true},
		web.Input{Name: "password", Field: "adminPass", Label: "First password", Type: "password", Required: true})
	return web.View{Template: "tenants", Title: "Tenants", Section: "people", Data: p}, err
}

func addTenant(v *web.Visit) (web.APIChange, error) {
	// Check the name first. Otherwise the API would create the tenant and then fail to create its admin.
	if _, err := access.ParseUserName(v.FormText("admin")); err != nil {
		return web.APIChange{}, web.InvalidField("admin", "%s", api.SentenceOf(err))
	}
	return web.APIChange{Method: http.MethodPost, Path: platform.TenantsPath, Secrets: []string{"adminPass"}, Body: platform.TenantChange{
		ID: new(v.FormText("id")), Company: new(v.FormText("company")), AdminName: new(v.FormText("admin")),
		AdminPassword: new(v.PostFormValue("password")),
	}}, nil
}

type tenantPage struct {
	tenant
	Save, Suspend, Resume, Delete *web.ChangeForm
	Storage                       *storageView // nil if the node does not count storage
}

// storageView shows how many bytes a tenant stores.
type storageView struct {
	Sentence       string
	Full, Counting bool
	Kinds          []storedKind // the kinds of data that use any storage, largest first
}

type storedKind struct{ Label, Bytes string }

var storedLabels = map[string]string{
	"measurements": "Measurements", "eventsAndAlarms": "Events and alarms", "inventory": "Devices and other objects",
	"deviceState": "Last values and state of devices", "operations": "Operations", "imports": "Imports",
	"files":         "Files and firmware",
	"deadLetters":   "Messages that a target rejected",
	"decoderQueues": "Values waiting for decoders", "definitions": "Device types, settings and users",
}

func newStorageView(use api.StorageUse) *storageView {
	s := &storageView{Sentence: human.Bytes(use.Bytes), Full: use.Full, Counting: !use.Complete}
	if use.Quota > 0 {
		s.Sentence += " of " + human.Bytes(use.Quota)
	}
	largest := func(a, b string) int { return cmp.Or(cmp.Compare(use.ByKind[b], use.ByKind[a]), cmp.Compare(a, b)) }
	for _, kind := range slices.SortedFunc(maps.Keys(use.ByKind), largest) {
		if bytes := use.ByKind[kind]; bytes > 0 {
			s.Kinds = append(s.Kinds, storedKind{cmp.Or(storedLabels[kind], kind), human.Bytes(bytes)})
		}
	}
	return s
}

// showTenant shows a tenant's quotas and storage. The tenant named "management" cannot be suspended
// or deleted.
func showTenant(v *web.Visit) (web.View, error) {
	var p tenantPage
	err := v.Get(tenantPath(v), nil, &p.Tenant)
	if err == nil {
		err = v.User.Must(access.PlatformAdmin)
	}
	var use api.StorageUse
	if err == nil && v.Get(tenantPath(v)+api.StoragePath, nil, &use) == nil {
		p.Storage = newStorageView(use)
	}
	inputs := []web.Input{{Name: "company", Label: "Company", Value: p.Company}}
	for _, q := range p.quotas() {
		inputs = append(inputs, q.input())
	}
	p.Save = web.NewEditForm(v, "save", "Save", "main", inputs...)
	if p.ID != access.Management {
		p.Suspend = web.NewChangeForm(v, "status", "Suspend "+p.ID, "red",
			web.HiddenInput("status", string(platform.TenantSuspended)))
		p.Resume = web.NewChangeForm(v, "status", "Resume this tenant", "",
			web.HiddenInput("status", string(platform.TenantActive)))
		p.Delete = web.NewChangeForm(v, "delete", "Delete "+p.ID, "red", web.Input{
			Name: "archive", Label: "Its readings in the archive, if you have one", Type: "select",
			Options: []web.InputOption{{Label: "Keep them"}, {Value: "delete", Label: "Delete them at the archive's next run"}},
		})
	}
	return web.View{Template: "tenant", Title: "Tenant " + p.ID, Section: "people", Data: p}, err
}

// saveTenant builds the request that stores the company and the quotas.
func saveTenant(v *web.Visit) (c web.APIChange, err error) {
	var limits access.Quotas
	for _, q := range quotaFields(&limits) {
		if v.FormText(q.name) == "" {
			continue
		}
		err = q.parse(v)
		if err != nil {
			return c, err
		}
	}
	change := platform.TenantChange{Company: new(v.FormText("company")), Custom: platform.Encode(api.TenantProperties{Quotas: &limits})}
	return web.APIChange{Method: http.MethodPut, Path: tenantPath(v), Body: change}, nil
}

func setTenantStatus(v *web.Visit) (web.APIChange, error) {
	v.Outcome.Message = "The tenant " + v.PathValue("tenant") + " is now " + strings.ToLower(v.FormText("status")) + "."
	change := platform.TenantChange{Status: new(platform.TenantStatus(v.FormText("status")))}
	return web.APIChange{Method: http.MethodPut, Path: tenantPath(v), Body: change}, nil
}

func deleteTenant(v *web.Visit) (web.APIChange, error) {
	path := tenantPath(v)
	if v.FormText("archive") == "delete" {
		path += "?" + api.FromArchiveParameter + "=true"
	}
	return web.APIChange{Method: http.MethodDelete, Path: path, Next: web.Root + "tenants"}, nil
}
