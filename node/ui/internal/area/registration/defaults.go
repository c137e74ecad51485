package ui

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/access"
	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["settings"] = page{show: showDefaults}
	pages["settings/defaults/{setting}"] = page{show: showDefault, actions: map[string]formAction{"save": changeAction(saveDefault)}}
	mainMenu.add(menuItem{order: 100, name: "Settings", address: "settings", needs: access.TenantRead, icon: "settings", section: "settings"})
	settingsTabs.add(menuItem{order: 10, name: "Device defaults", address: "settings", needs: access.TenantRead})
	searchItems.add(menuItem{order: 140, name: "Device defaults", address: "settings", needs: access.TenantRead})
}

// fromTenant labels a default that the tenant has set.
const fromTenant = "Tenant default"

// defaultRows returns a row for each setting that a tenant may give a default, with the default in
// force.
func (v *visit) defaultRows() (rows []settingRow, err error) {
	all, err := v.settingDefaults()
	for _, f := range provision.Fields() {
		if slices.Contains(endpoint.Defaultable, f.Name) {
			row := newSettingRow(&f, nil, all[f.Name])
			row.Own = row.From == fromTenant
			if row.Own {
				row.Value = all[f.Name].Value
			}
			rows = append(rows, row)
		}
	}
	return rows, err
}

type defaultsPage struct {
	Sentence string
	Tabs     []tab
	Rows     []settingRow
	Saved    bool
}

func showDefaults(v *visit) (view, error) {
	rows, err := v.defaultRows()
	p := defaultsPage{"Devices use the server's defaults", v.sectionTabs(settingsTabs), rows, v.justSaved()}
	if own := slices.DeleteFunc(slices.Clone(rows), func(r settingRow) bool { return !r.Own }); len(own) > 0 {
		p.Sentence = "Devices use " + words.Count(int64(len(own)), "default") + " set by this tenant"
	}
	return view{template: "device-defaults", title: "Settings", section: "settings", data: p}, err
}

type defaultPage struct {
	settingRow
	TakesEffect    string
	Affected       string // how many devices take the default, or "" if they were not counted
	Unaffected     string // how many devices have their own value
	CountRequested bool   // the page was requested for the count, so an empty count means a timeout
	Form           *changeForm
}

// showDefault shows the form for one default, and how many devices a change would affect.
func showDefault(v *visit) (view, error) {
	rows, err := v.defaultRows()
	if err != nil {
		return view{}, err
	}
	at := slices.IndexFunc(rows, func(r settingRow) bool { return r.Name == v.PathValue("setting") })
	if at < 0 {
		return showNotFound(v)
	}
	p := &defaultPage{settingRow: rows[at], TakesEffect: "A change takes effect within a second or two."}
	if p.Name == "awakeTimeRegistrationParameter" {
		p.TakesEffect = "A change takes effect at the latest when a device next registers. A device that specifies its own awake time when it registers keeps that time."
	}
	if streamOf(v.Request) == nil {
		p.countDevices(v)
	}
	if v.can(access.TenantAdmin) {
		p.Form = v.newChangeForm("save", "Save", "main", p.input())
	}
	return view{template: "device-default", title: p.Label, section: "settings", data: p}, nil
}

func (p *defaultPage) input() input {
	in := input{Name: "value", Label: "Default of this tenant", Value: p.Value, Type: "number", Hint: "In " + p.Unit + ". Leave empty to use the server's default."}
	if p.Choices != nil {
		in.Type, in.Hint, in.Options = "select", "", []inputOption{{Label: "None: use the server's default"}}
		for _, c := range p.Choices[1:] {
			in.Options = append(in.Options, inputOption{Value: c.Value, Label: c.Name})
		}
	}
	return in
}

// countDevices counts the devices that take the default, which requires reading each device. If
// that takes too long, the page comes without the number and requests it afterwards.
func (p *defaultPage) countDevices(v *visit) {
	limit := 200 * time.Millisecond
	p.CountRequested = v.URL.Query().Has("count")
	if p.CountRequested {
		limit = pageTimeout - time.Second
	}
	v, cancel := withTimeout(v, limit)
	defer cancel()
	var withOwnValue int64
	query := "has(lwm2mEndpoint) and has(" + p.Name + ") and not(" + p.Name + " eq '')"
	all, err := v.findDevices("", "", 1)
	if err == nil {
		err = v.get(platform.ObjectsPath+"/count", url.Values{"query": {query}}, &withOwnValue)
	}
	for err == nil && all.Counting > 0 && v.Context().Err() == nil { // this does not spin: the API delays each answer
		all, err = v.findDevices("", "", 1)
	}
	if err == nil && all.Count.Exact {
		p.Affected, p.Unaffected = words.Count(max(all.Count.Total-withOwnValue, 0), "device"), words.Number(withOwnValue)
	}
}

func saveDefault(v *visit) (apiChange, error) {
	var value any
	if typed := v.formText("value"); typed != "" {
		value = typed
	}
	return apiChange{method: http.MethodPut, path: backend.DefaultsPath, body: map[string]any{v.PathValue("setting"): value}, next: Root + "settings?saved"}, nil
}
