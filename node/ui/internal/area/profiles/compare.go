package ui

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/codec/platform"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/compare"] = page{show: withDeviceHeader("compare", showCompare), actions: map[string]formAction{
		"sync": writeChosenValues, "refresh": refreshComparedValues, "back": cancelOperation, "profile": saveAsProfile, "forget": deleteProfile,
		"keep": keepChosenValues,
	}}
	deviceTabs.add(menuItem{order: 110, name: "Compare", address: "compare", needs: access.DataRead})
}

// comparePage shows a device beside a reference, or the references to choose from.
type comparePage struct {
	Top      *deviceHeader
	With     string // the reference as the user typed it
	ReadOnly bool   // read-only resources are compared too
	Table    *compareTable
	Request  string // the API path that returns the same comparison

	Devices  []deviceRow // devices that can be chosen as the reference
	Profiles []compareProfile
	Keeping  keepingDevices
	Known    string // how many settings a profile of this device would have
	Name     string // the name that the user typed for a new profile
	Taken    bool   // a profile already has that name
	Saved    bool

	Reading         []pendingRefresh
	Once            string // a random key, so that a double click creates one operation
	CanAsk, CanSave bool
	CanKeep         bool
}

type compareProfile struct {
	Name, Source, Address string
	Page                  string // link to its values
	Campaign              string // link to the form that sends it to many devices, or ""
	Saved                 words.Moment
}

// pendingRefresh is an unfinished operation that reads the values of a compared device.
type pendingRefresh struct {
	Device string
	operationView
}

// comparison asks the API to compare the page's device with a reference. It also returns the path
// of that request, for the page to show.
func (v *visit) comparison(with string) (result compare.Result, request string, err error) {
	q := url.Values{"with": {with}}
	if v.URL.Query().Has("all") {
		q.Set("withReadOnly", "true")
	}
	request = platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "compare") + "?" + q.Encode()
	err = v.get(request, nil, &result)
	return result, request, err
}

// showCompare compares the device with the reference in the parameter "with". If that names none,
// it lists references to choose from.
func showCompare(v *visit, top *deviceHeader) (_ view, err error) {
	params := v.URL.Query()
	p := &comparePage{
		Top: top, With: strings.TrimSpace(params.Get("with")), ReadOnly: params.Has("all"), Saved: params.Has("saved"),
		Name: v.PostFormValue("name"), Taken: v.formError != nil && v.formError.Status == http.StatusConflict,
		Once: rand.Text(), CanAsk: v.can(access.OperationCreate), CanSave: v.can(access.InventoryWrite), CanKeep: v.desiredFormAddress() != "",
	}
	if p.With != "" {
		err = p.compare(v)
	}
	if p.With == "" || isNotFound(err) { // if the text names no reference, search for it
		err = p.listReferences(v)
	}
	return view{template: "compare", title: "Compare, " + top.Device.Name, section: "devices", data: p}, err
}

// compare fills in the table that compares the device with the chosen reference.
func (p *comparePage) compare(v *visit) error {
	result, request, err := v.comparison(p.With)
	if err != nil {
		return err
	}
	recent, err := p.readOperations(v, p.Top.Device.ID, p.Top.Device.Name, result.Refresh)
	if err == nil && result.With.Device != "" {
		_, err = p.readOperations(v, result.With.Device, result.With.Name, result.With.Refresh)
	}
	p.Request, p.Table = request, newCompareTable(v, &result, recent, p.Top.Desired)
	p.Table.SendTime = describeSendTime(p.Top.Status.Rhythm, p.Top.next, v.clock)
	return err
}

// readOperations reads the newest operations of a device. If one of them is an unfinished refresh,
// it adds that to p.Reading.
func (p *comparePage) readOperations(v *visit, device, name, refresh string) ([]operation, error) {
	if !v.can(access.OperationRead) {
		return nil, nil
	}
	list, err := v.deviceOperations(device, maxCompareRows)
	for i := range list {
		if o := &list[i]; !o.Ended() && refresh != "" && o.Command.Text == refresh {
			p.Reading = append(p.Reading, pendingRefresh{name, newOperationView(o, v.clock)})
			break
		}
	}
	return list, err
}

// listReferences lists the profiles and the first devices that match the user's search, as
// references to choose from.
func (p *comparePage) listReferences(v *visit) error {
	d := p.Top.Device
	own, _, err := v.comparison(d.ID)
	if err != nil {
		return err
	}
	p.Known = words.Count(int64(own.Same), "setting")
	if _, err := p.readOperations(v, d.ID, d.Name, own.Refresh); err != nil || streamOf(v.Request) != nil {
		return err // a stream does not refresh the lists
	}
	profiles, err := v.profiles()
	if err != nil {
		return err
	}
	p.Keeping = v.countKeepingDevices()
	typed := strings.TrimPrefix(p.With, compare.ProfilePrefix)
	for _, f := range profiles {
		if strings.Contains(strings.ToLower(f.Name), strings.ToLower(typed)) {
			rollout := v.newCampaignAddress(url.Values{"kind": {"profile"}, "profile": {f.Name}})
			p.Profiles = append(p.Profiles, compareProfile{f.Name, f.Source, "?with=" + url.QueryEscape(compare.ProfilePrefix+f.Name), profileAddress(f.Name), rollout, v.clock.Moment(f.Time)})
		}
	}
	found, err := v.findDevices(typed, "", maxSearchHits+1)
	for i := range found.Devices {
		if row := newDeviceRow(&found.Devices[i], v.clock); row.ID != d.ID {
			p.Devices = append(p.Devices, row)
		}
	}
	return err
}
