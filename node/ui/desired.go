package ui

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/codec/platform"
	filter "dormouse/codec/words"
	"dormouse/internal/desired"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/desired"] = page{show: showDesiredState, actions: map[string]formAction{"keep": keepProfile, "stop": stopKeeping}}
	deviceTabs.add(menuItem{order: 120, name: "Desired state", address: "desired", needs: access.InventoryRead | access.DataRead})
	auditPhrases["desiredState.set"], auditPhrases["desiredState.ended"] = "set the desired state of", "ended the desired state of"
	auditPhrases["profile revision.created"], auditPhrases["profile revision.removed"] = "made a revision of a profile.", "deleted an old revision of a profile."
}

// desiredStates has the states of a device and those of its values.
var desiredStates = map[string]state{
	"same":    {Icon: "s-done", Kind: "ok", Word: "Same"},
	"unknown": {Icon: "s-unknown", Kind: "idle", Word: "Not known"},
	"drifted": {Icon: "s-late", Kind: "late", Word: "Drifted"},
	"givenUp": {Icon: "s-failed", Kind: "bad", Word: "Given up"},
	"missing": {Icon: "s-late", Kind: "late", Word: "No such instance"},
	"exempt":  {Icon: "s-held", Kind: "idle", Word: "Exempt"},
}

// desiredView is the profile that a device keeps, as its pages show it.
type desiredView struct {
	*platform.DesiredState
	Address, Compare string // of this page, and of the comparison with the profile as it is now
	Standing         state
	Headline         string
	Says             phrase
	Rows             []desiredRow // those that need attention come first
	Drifted          int64
	CanKeep          bool
}

type desiredRow struct {
	Name, Path, Wanted, Seen string
	State                    state
	Since                    words.Moment
}

// loadDesiredState returns nil if the device keeps no profile, or the user may not see that.
func (v *visit) loadDesiredState(device string) (*desiredView, error) {
	if !v.can(access.InventoryRead | access.DataRead) {
		return nil, nil
	}
	s, err := v.api().DesiredState(v.Context(), device)
	if isNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	d := &desiredView{
		DesiredState: s, Address: deviceAddress(device, "desired"), Standing: desiredStates[s.State], CanKeep: v.can(access.OperationCreate),
		Compare: deviceAddress(device, "compare") + "?with=" + url.QueryEscape(compare.ProfilePrefix+s.Profile),
	}
	order := []string{"drifted", "missing", "unknown", "exempt", "same"}
	slices.SortStableFunc(s.Values, func(a, b platform.DesiredValue) int {
		return slices.Index(order, a.State) - slices.Index(order, b.State)
	})
	for _, p := range s.Values {
		if p.State == "drifted" || p.State == "missing" {
			d.Drifted++
		}
		d.Rows = append(d.Rows, desiredRow{
			cmp.Or(p.Name, "Resource"), p.Path, compareText(p.Wanted, p.Unit), compareText(p.Seen, p.Unit), desiredStates[p.State], v.clock.Moment(p.Since),
		})
	}
	d.Headline, d.Says = d.headline(), d.outlook(v.clock)
	return d, nil
}

func (d *desiredView) headline() string {
	switch d.State {
	case "givenUp":
		return fmt.Sprintf("The device does not keep the profile “%s”", d.Profile)
	case "drifted":
		return fmt.Sprintf("%s drifted from the profile “%s”", words.Count(d.Drifted, "value")+oneOrMany(d.Drifted, " has", " have"), d.Profile)
	case "unknown":
		return fmt.Sprintf("Some values of the profile “%s” are not known", d.Profile)
	}
	return fmt.Sprintf("The device keeps the profile “%s”", d.Profile)
}

// outlook says what the server does next.
func (d *desiredView) outlook(c words.Clock) phrase {
	strikes := ""
	if d.Strikes > 0 {
		strikes = fmt.Sprintf("It has undone or refused %s; after %d the repairs end. ", words.Count(int64(d.Strikes), "write"), desired.MaxStrikes)
	}
	switch {
	case d.State == "givenUp":
		return phrase{Before: fmt.Sprintf("It has undone or refused %d writes, and gets no more repairs.", desired.MaxStrikes)}
	case d.Keep.ReportOnly:
		return phrase{Before: "Drift is shown, and never repaired."}
	case d.Operation != "":
		return phrase{Before: strikes + "A repair is under way."}
	case d.NextRepair.After(c.Now):
		return phrase{Before: strikes + "The next repair is due ", At: c.Moment(d.NextRepair), After: "."}
	case !d.NextRepair.IsZero():
		return phrase{Before: strikes + "It is repaired as soon as it listens."}
	case d.State == "drifted":
		return phrase{Before: strikes + "The device lacks an instance, and a repair creates none. Create it by hand."}
	}
	return phrase{Before: strikes + "A value that drifts is repaired."}
}

// countKeepingDevices returns a link for each state that devices with a profile are in. The search
// knows no profile's name, so they are those of all profiles. A page can do without them.
func (v *visit) countKeepingDevices() (links []pageLink) {
	v, cancel := withTimeout(v, sidebarTimeout)
	defer cancel()
	keeping, _ := filter.Parse("desired:*")
	census, _ := v.countDevices(keeping)
	for _, name := range filter.DesiredStates {
		if n := census.By["desired"][name]; n > 0 {
			links = append(links, pageLink{words.Number(n) + " " + strings.ToLower(desiredStates[name].Word), devicesAddress("", "desired:"+name, "")})
		}
	}
	return links
}

// desiredPage shows the profile that a device keeps, value by value.
type desiredPage struct{ Top *deviceHeader }

func showDesiredState(v *visit) (view, error) {
	top, err := loadDeviceHeader(v, v.PathValue("id"), "desired")
	if err != nil {
		return view{}, err
	}
	return view{template: "desired", title: "Desired state, " + top.Device.Name, section: "devices", data: desiredPage{top}}, nil
}

// keepProfile is "Keep it so" and "Try again".
func keepProfile(v *visit) (string, error) {
	_, err := v.api().KeepProfile(v.Context(), v.PathValue("id"), v.PostFormValue("profile"), platform.Keep{ReportOnly: v.PostForm.Has("report")})
	return deviceAddress(v.PathValue("id"), "desired"), err
}

func stopKeeping(v *visit) (string, error) {
	return "", v.api().StopKeeping(v.Context(), v.PathValue("id"))
}
