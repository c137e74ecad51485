package registration

import (
	"net/http"
	"net/url"
	"slices"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// fromTenant labels a default that the tenant has set.
const fromTenant = "Tenant default"

// defaultRows returns a row for each setting whose default a tenant can set. The row shows the default
// that currently applies.
func defaultRows(v *web.Visit) (rows []settingRow, err error) {
	all, err := settingDefaults(v)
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
	Tabs     []web.Tab
	Rows     []settingRow
}

func showDefaults(v *web.Visit) (web.View, error) {
	rows, err := defaultRows(v)
	p := defaultsPage{
		"Devices use the server's defaults", v.SectionTabs(v.Site.Catalog.SettingsTabs), rows,
	}
	if own := slices.DeleteFunc(slices.Clone(rows), func(r settingRow) bool { return !r.Own }); len(own) > 0 {
		p.Sentence = "Devices use " + words.Count(int64(len(own)), "default") + " set by this tenant"
	}
	return web.View{Template: "device-defaults", Title: "Settings", Section: "settings", Data: p}, err
}

type defaultPage struct {
	settingRow
	TakesEffect string
	Affected    string // how many devices use the default, or "" if they were not counted
	Unaffected  string // how many devices have their own value
	// CountRequested is set if this request asks for the count. An empty Affected then means a timeout.
	CountRequested bool
	Form           *web.ChangeForm
}

// showDefault shows the form for one default, and how many devices a change would affect.
func showDefault(v *web.Visit) (web.View, error) {
	rows, err := defaultRows(v)
	if err != nil {
		return web.View{}, err
	}
	at := slices.IndexFunc(rows, func(r settingRow) bool { return r.Name == v.PathValue("setting") })
	if at < 0 {
		return web.ShowNotFound(v)
	}
	p := &defaultPage{settingRow: rows[at], TakesEffect: "A change takes effect within a second or two."}
	if p.Name == "awakeTimeRegistrationParameter" {
		p.TakesEffect = "A change takes effect at the latest when a device next registers. " +
			"A device that specifies its own awake time when it registers keeps that time."
	}
	if web.StreamOf(v.Request) == nil {
		p.countDevices(v)
	}
	if v.Can(access.TenantAdmin) {
		p.Form = web.NewEditForm(v, "save", "Save", "main", p.input())
	}
	return web.View{Template: "device-default", Title: p.Label, Section: "settings", Data: p}, nil
}

func (p *defaultPage) input() web.Input {
	in := web.Input{
		Name: "value", Label: "Default of this tenant", Value: p.Value, Field: p.Name,
		Hint: "A duration such as 2 min, or a number in " + p.Unit + ". Leave empty to use the server's default.",
	}
	if p.Value != "" && p.Unit != "" {
		in.Value = describeAmount(p.Value, p.Unit)
	}
	if p.Choices != nil {
		in.Type = "select"
		in.Hint = ""
		in.Options = []web.InputOption{{Label: "None: use the server's default"}}
		for _, c := range p.Choices[1:] {
			in.Options = append(in.Options, web.InputOption{Value: c.Value, Label: c.Name})
		}
	}
	return in
}

// countDevices counts the devices that use the default, which requires reading each device. If that
// takes too long, the page is rendered without the number, and the browser requests the number
// afterwards.
func (p *defaultPage) countDevices(v *web.Visit) {
	limit := 200 * time.Millisecond
	p.CountRequested = v.URL.Query().Has("count")
	if p.CountRequested {
		limit = web.PageTimeout - time.Second
	}
	v, cancel := web.WithTimeout(v, limit)
	defer cancel()
	var withOwnValue int64
	query := "has(lwm2mEndpoint) and has(" + p.Name + ") and not(" + p.Name + " eq '')"
	all, err := fleetview.FindDevices(v, "", "", 1)
	if err == nil {
		err = v.Get(platform.ObjectsPath+"/count", url.Values{"query": {query}}, &withOwnValue)
	}
	if err != nil {
		return
	}
	// This is not a busy loop, because the API delays each response while it is counting.
	for all.Counting > 0 && v.Context().Err() == nil {
		all, err = fleetview.FindDevices(v, "", "", 1)
		if err != nil {
			return
		}
	}
	if all.Count.Exact {
		p.Affected = words.Count(max(all.Count.Total-withOwnValue, 0), "device")
		p.Unaffected = words.Number(withOwnValue)
	}
}

func saveDefault(v *web.Visit) (web.APIChange, error) {
	var value any
	if typed := v.FormText("value"); typed != "" {
		value = typed
		for _, f := range provision.Fields() {
			if f.Name == v.PathValue("setting") {
				value = apiValue(&f, typed)
			}
		}
	}
	return web.APIChange{
		Method: http.MethodPut, Path: api.DefaultsPath, Body: platform.Members{v.PathValue("setting"): platform.Encode(value)},
		Next: web.Root + "settings",
	}, nil
}
