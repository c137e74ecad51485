package profiles

import (
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/campaignview"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/parts/operationview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// comparePage shows a device next to a reference, which is another device or a profile. If no reference
// is chosen, it lists the references to choose from.
type comparePage struct {
	Top      *deviceview.Header
	With     string // the reference as the user typed it
	ReadOnly bool   // read-only resources are compared too
	Table    *compareTable
	Request  string // the API path that returns the same comparison

	Devices  []fleetview.DeviceRow // devices that can be chosen as the reference
	Profiles []compareProfile
	Keeping  campaignview.KeepingDevices
	Known    string // how many settings a profile of this device would have
	Name     string // the name that the user typed for a new profile
	Taken    bool   // a profile already has that name
	Saved    bool

	Reading         []pendingRefresh
	CanAsk, CanSave bool
	CanKeep         bool
}

type compareProfile struct {
	Name, Source, Address string
	Page                  string // link to the page with the profile's values
	Campaign              string // link to the form that sends the profile to many devices, or ""
	Saved                 words.Moment
}

// pendingRefresh is an unfinished operation that reads the values of a compared device.
type pendingRefresh struct {
	Device string
	operationview.View
}

// comparison asks the API to compare the page's device with a reference. It also returns the path
// of that request, for the page to show.
func comparison(v *web.Visit, with string) (result profile.Result, request string, err error) {
	q := url.Values{"with": {with}}
	if v.URL.Query().Has("all") {
		q.Set("withReadOnly", "true")
	}
	request = platform.DeviceAddress(url.PathEscape(v.PathValue("id")), "compare") + "?" + q.Encode()
	err = v.Get(request, nil, &result)
	return result, request, err
}

// showCompare compares the device with the reference in the URL parameter "with". If the parameter is
// empty or names no existing reference, the page lists references to choose from.
func showCompare(v *web.Visit, top *deviceview.Header) (_ web.View, err error) {
	params := v.URL.Query()
	p := &comparePage{
		Top: top, With: strings.TrimSpace(params.Get("with")), ReadOnly: params.Has("all"), Saved: params.Has("saved"),
		Name: v.PostFormValue("name"), Taken: v.FormError != nil && v.FormError.Status == http.StatusConflict,
		CanAsk: v.Can(access.OperationCreate), CanSave: v.Can(access.InventoryWrite),
		CanKeep: campaignview.KeepFormAddress(v) != "",
	}
	if p.With != "" {
		err = p.compare(v)
	}
	if p.With == "" || web.IsNotFound(err) { // if the text names no reference, search for it
		err = p.listReferences(v)
	}
	return web.View{Template: "compare", Title: "Compare, " + top.Device.Name, Section: "devices", Data: p}, err
}

// compare fills in the table that compares the device with the chosen reference.
func (p *comparePage) compare(v *web.Visit) error {
	result, request, err := comparison(v, p.With)
	if err != nil {
		return err
	}
	recent, err := p.readOperations(v, p.Top.Device.ID, p.Top.Device.Name, result.Refresh)
	if err == nil && result.With.Device != "" {
		_, err = p.readOperations(v, result.With.Device, result.With.Name, result.With.Refresh)
	}
	p.Request, p.Table = request, newCompareTable(v, &result, recent, p.Top.Desired)
	p.Table.SendTime = deviceview.DescribeSendTime(p.Top.Status.Rhythm, p.Top.Next, v.Clock)
	return err
}

// readOperations returns the newest operations of a device. The argument refresh is the command that
// reads the device's compared values. If an unfinished operation has that command, readOperations adds
// it to p.Reading.
func (p *comparePage) readOperations(v *web.Visit, device, name, refresh string) ([]operationview.Operation, error) {
	if !v.Can(access.OperationRead) {
		return nil, nil
	}
	list, err := operationview.LoadOfDevice(v, device, maxCompareRows)
	for i := range list {
		if o := &list[i]; !o.Ended() && refresh != "" && o.Command.Text == refresh {
			p.Reading = append(p.Reading, pendingRefresh{name, operationview.New(o, v.Clock)})
			break
		}
	}
	return list, err
}

// listReferences lists the profiles and the first devices that match the user's search, as
// references to choose from.
func (p *comparePage) listReferences(v *web.Visit) error {
	d := p.Top.Device
	own, _, err := comparison(v, d.ID)
	if err != nil {
		return err
	}
	p.Known = words.Count(int64(own.Same), "setting")
	if _, err := p.readOperations(v, d.ID, d.Name, own.Refresh); err != nil || web.StreamOf(v.Request) != nil {
		return err // live updates of the page do not refresh the lists
	}
	profiles, err := campaignview.LoadProfiles(v)
	if err != nil {
		return err
	}
	p.Keeping = campaignview.CountKeepingDevices(v)
	typed := strings.TrimPrefix(p.With, profile.ProfilePrefix)
	for _, f := range profiles {
		if strings.Contains(strings.ToLower(f.Name), strings.ToLower(typed)) {
			rollout := campaignview.NewFormAddress(v, url.Values{"kind": {"profile"}, "profile": {f.Name}})
			p.Profiles = append(p.Profiles, compareProfile{
				f.Name, f.Source, "?with=" + url.QueryEscape(profile.ProfilePrefix+f.Name), profileAddress(f.Name),
				rollout, v.Clock.Moment(f.Time),
			})
		}
	}
	found, err := fleetview.FindDevices(v, typed, "", fleetview.MaxHits+1)
	for i := range found.Devices {
		if row := fleetview.NewDeviceRow(&found.Devices[i], v.Clock); row.ID != d.ID {
			p.Devices = append(p.Devices, row)
		}
	}
	return err
}
