package ui

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/codec/platform"
	"dormouse/node/backend"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/compare"] = page{show: showCompare, acts: map[string]act{
		"sync": syncChosen, "refresh": refreshCompared, "back": takeBack, "profile": saveAsProfile, "forget": deleteProfile,
	}}
	deviceTabs.add(menuItem{order: 110, name: "Compare", address: "compare", needs: access.DataRead})
}

// comparePage shows a device beside a reference, or the references to choose from.
type comparePage struct {
	Top      *deviceTop
	With     string // as typed
	ReadOnly bool   // such values are compared too
	Table    *compareTable
	Request  string // that gives the same to scripts

	Devices  []deviceRow // to choose from
	Profiles []compareProfile
	Known    string // how many settings a profile of this device would have
	Name     string // typed for a new profile
	Taken    bool   // a profile has that name
	Saved    bool

	Reading         []compareRead
	Once            string // makes two clicks one operation
	CanAsk, CanSave bool
}

type compareProfile struct {
	Name, Source, Address string
	Saved                 words.Moment
}

// compareRead is an operation that reads the values of a device, while it has not ended.
type compareRead struct {
	Device string
	toldOperation
}

// comparison asks the API to compare the device of the page with a reference.
func (v *visit) comparison(with string) (result compare.Result, request string, err error) {
	q := url.Values{"with": {with}}
	if v.URL.Query().Has("all") {
		q.Set("withReadOnly", "true")
	}
	request = platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "compare") + "?" + q.Encode()
	err = v.get(request, nil, &result)
	return result, request, err
}

func showCompare(v *visit) (view, error) {
	top, err := deviceHead(v, v.PathValue("id"), "compare")
	if err != nil {
		return view{}, err
	}
	asked := v.URL.Query()
	p := &comparePage{
		Top: top, With: strings.TrimSpace(asked.Get("with")), ReadOnly: asked.Has("all"), Saved: asked.Has("saved"),
		Name: v.PostFormValue("name"), Taken: v.fault != nil && v.fault.Status == http.StatusConflict,
		Once: rand.Text(), CanAsk: v.can(access.OperationCreate), CanSave: v.can(access.InventoryWrite),
	}
	if p.With != "" {
		err = p.compare(v)
	}
	if p.With == "" || missing(err) { // what names no reference is searched for
		err = p.offer(v)
	}
	return view{template: "compare", title: "Compare, " + top.Device.Name, section: "devices", data: p}, err
}

func (p *comparePage) compare(v *visit) error {
	result, request, err := v.comparison(p.With)
	if err != nil {
		return err
	}
	recent, err := p.operations(v, p.Top.Device.ID, p.Top.Device.Name, result.Refresh)
	if err == nil && result.With.Device != "" {
		_, err = p.operations(v, result.With.Device, result.With.Name, result.With.Refresh)
	}
	p.Request, p.Table = request, compareTableOf(v, &result, recent)
	p.Table.Goes = goesOut(p.Top.Stands.Rhythm, p.Top.next, v.clock)
	return err
}

// operations reads the newest operations of a device, and notes a refresh that is under way.
func (p *comparePage) operations(v *visit, device, name, refresh string) ([]operation, error) {
	if !v.can(access.OperationRead) {
		return nil, nil
	}
	list, err := v.deviceOperations(device, maxCompareRows)
	for i := range list {
		if o := &list[i]; !o.Ended() && refresh != "" && o.Command.Text == refresh {
			p.Reading = append(p.Reading, compareRead{name, tell(o, v.clock)})
			break
		}
	}
	return list, err
}

// offer lists the profiles and some devices, as far as they fit what was typed.
func (p *comparePage) offer(v *visit) error {
	d := p.Top.Device
	own, _, err := v.comparison(d.ID)
	if err != nil {
		return err
	}
	p.Known = words.Count(int64(own.Same), "setting")
	if _, err := p.operations(v, d.ID, d.Name, own.Refresh); err != nil || partsOf(v.Request) != nil {
		return err // the lists are not live
	}
	profiles, _, err := listed[compare.Profile](v, backend.ProfilesPath, "profiles", url.Values{"pageSize": {"100"}})
	if err != nil {
		return err
	}
	typed := strings.TrimPrefix(p.With, compare.ProfilePrefix)
	for _, f := range profiles {
		if strings.Contains(strings.ToLower(f.Name), strings.ToLower(typed)) {
			p.Profiles = append(p.Profiles, compareProfile{f.Name, f.Source, "?with=" + url.QueryEscape(compare.ProfilePrefix+f.Name), v.clock.Moment(f.Time)})
		}
	}
	found, err := v.find(typed, "", mostHits+1)
	for i := range found.Devices {
		if row := rowOf(&found.Devices[i], v.clock); row.ID != d.ID {
			p.Devices = append(p.Devices, row)
		}
	}
	return err
}
