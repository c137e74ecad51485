package ui

import (
	"cmp"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/access"
	"dormouse/codec/compare"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/desired"
	"dormouse/node/ui/words"
)

func init() {
	pages["devices/{id}/desired"] = page{show: withDeviceHeader("desired", showDesiredState), actions: map[string]formAction{"read": readKeptValues, "stop": stopKeeping}}
	deviceTabs.add(menuItem{order: 120, name: "Desired state", address: "desired", needs: access.InventoryRead | access.DataRead})
	auditPhrases["desiredState.set"], auditPhrases["desiredState.ended"] = "set the desired state of", "removed the desired state of"
	auditPhrases["profile revision.created"], auditPhrases["profile revision.removed"] = "created a revision of a profile.", "deleted an old revision of a profile."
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
	Change, Anew     string // links to the form, filled with the kept values and with the profile as it is now
	Edited, Deleted  bool   // the profile, since the device took it; only the tab has them
}

type desiredRow struct {
	Name, Path, Wanted, Seen string
	State                    state
	Since                    words.Moment
	Received                 words.Moment // of the value that was seen; only the tab has it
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
	mode := map[bool]string{true: "report"}[s.Keep.ReportOnly]
	d.Change = v.desiredFormAddress("device", device, "keep", mode)
	d.Anew = v.desiredFormAddress("device", device, "keep", mode, "profile", s.Profile, "preview", "yes")
	order := []string{"drifted", "missing", "unknown", "exempt", "same"}
	slices.SortStableFunc(s.Values, func(a, b platform.DesiredValue) int {
		return slices.Index(order, a.State) - slices.Index(order, b.State)
	})
	for _, p := range s.Values {
		if p.State == "drifted" || p.State == "missing" {
			d.Drifted++
		}
		d.Rows = append(d.Rows, desiredRow{
			Name: cmp.Or(p.Name, "Resource"), Path: p.Path, Wanted: compareText(p.Wanted, p.Unit), Seen: compareText(p.Seen, p.Unit),
			State: desiredStates[p.State], Since: v.clock.Moment(p.Since),
		})
	}
	if d.State == "same" && len(d.Exempt) > 0 {
		d.Standing = desiredStates["exempt"]
	}
	d.Headline, d.Says = d.headline(), d.outlook(v.clock)
	return d, nil
}

func (d *desiredView) headline() string {
	switch d.State {
	case "givenUp":
		return fmt.Sprintf("The server has stopped repairing the drift from the profile “%s”", d.Profile)
	case "drifted":
		return fmt.Sprintf("%s drifted from the profile “%s”", words.Count(d.Drifted, "value")+oneOrMany(d.Drifted, " has", " have"), d.Profile)
	}
	if n := int64(len(d.Exempt)); n > 0 {
		return fmt.Sprintf("%s of the profile “%s” %s overwritten, and no longer enforced", words.Count(n, "value"), d.Profile, oneOrMany(n, "is", "are"))
	}
	if d.State == "unknown" {
		return fmt.Sprintf("The device's current values for some settings of the profile “%s” are not known", d.Profile)
	}
	return fmt.Sprintf("The device matches the profile “%s”", d.Profile)
}

// outlook says what the server does next.
func (d *desiredView) outlook(c words.Clock) phrase {
	strikes := ""
	if d.Strikes > 0 {
		strikes = fmt.Sprintf("The device has reverted or rejected %s. Repairs stop after %d. ", words.Count(int64(d.Strikes), "write"), desired.MaxStrikes)
	}
	switch {
	case d.State == "givenUp":
		return phrase{Before: fmt.Sprintf("The device has reverted or rejected %d writes, so no more repairs are attempted.", desired.MaxStrikes)}
	case d.Keep.ReportOnly:
		return phrase{Before: "Drift is only reported, and is not repaired."}
	case d.Operation != "":
		return phrase{Before: strikes + "A repair is in progress."}
	case d.NextRepair.After(c.Now):
		return phrase{Before: strikes + "The next repair is due ", At: c.Moment(d.NextRepair), After: "."}
	case !d.NextRepair.IsZero():
		return phrase{Before: strikes + "The drift will be repaired as soon as the device is reachable."}
	case d.State == "drifted":
		return phrase{Before: strikes + "An object instance is missing on the device, and repairs do not create instances. Create the instance manually."}
	case len(d.Exempt) > 0:
		return phrase{Before: strikes + "Values that another operation has written are not repaired."}
	}
	return phrase{Before: strikes + "Any value that drifts is repaired automatically."}
}

// Deviates reports whether the device is known not to have all values of its profile.
func (d *desiredView) Deviates() bool {
	return d != nil && (d.State == "drifted" || d.State == "givenUp" || len(d.Exempt) > 0)
}

// summary ends the heading of a comparison. It is "" unless the device deviates.
func (d *desiredView) summary() string {
	if !d.Deviates() {
		return ""
	}
	return "; a value differs from the desired state"
}

// deviation says how the value at a path has left the profile, or returns "". d may be nil.
func (d *desiredView) deviation(path string) string {
	if d == nil {
		return ""
	}
	for _, p := range d.Values {
		if text := map[string]string{"drifted": "Drifted from ", "exempt": "Overwritten, and no longer kept at the desired value "}[p.State]; p.Path == path && text != "" {
			return text + compareText(p.Wanted, p.Unit)
		}
	}
	return ""
}

// WriteWarning says what a plain write to the path does to a kept value, or returns "".
func (d *desiredView) WriteWarning(path string) string {
	for _, p := range d.Values {
		if p.Path == path && p.State != "exempt" {
			return "The desired state keeps this resource at " + compareText(p.Wanted, p.Unit) + ". If you write a different value, the resource is no longer " +
				"kept at that value, and the change does not count as drift."
		}
	}
	return ""
}

// addReceivedTimes says of each row when its value was last received. The server does not poll, so
// "Same" is only as fresh as that.
func (d *desiredView) addReceivedTimes(v *visit, device string) error {
	byInstance := map[lwm2m.Path][]lastValue{}
	for i, row := range d.Rows {
		path, err := lwm2m.ParsePath(row.Path)
		if err != nil {
			return err
		}
		values, read := byInstance[path.Parent()]
		if !read {
			if values, err = v.valuesBelow(device, path.Parent()); err != nil {
				return err
			}
			byInstance[path.Parent()] = values
		}
		if at := slices.IndexFunc(values, func(l lastValue) bool { return strings.HasPrefix(l.Path+"/", row.Path+"/") }); at >= 0 && row.Seen != "" {
			d.Rows[i].Received = v.clock.Moment(values[at].Time)
		}
	}
	return nil
}

// compareWithProfile finds out whether the stored profile still has the values that the device keeps.
func (d *desiredView) compareWithProfile(v *visit) error {
	p, err := v.profile(d.Profile)
	if isNotFound(err) {
		d.Deleted, d.Anew = true, ""
		return nil
	}
	if err != nil {
		return err
	}
	now, err := desired.NewRevision(p, v.site.Definitions(v.user.Tenant))
	resources := compare.Resources(now.Values)
	var paths, keptPaths []lwm2m.Path
	for _, r := range resources {
		paths = append(paths, r.Path())
	}
	kept, stored := map[string]any{}, map[string]any{}
	for _, value := range d.Values {
		path, _ := lwm2m.ParsePath(value.Path) // the server has written it
		keptPaths, kept[value.Path] = append(keptPaths, path), value.Wanted
	}
	alignServerInstance(paths, keptPaths)
	for i, r := range resources {
		stored[paths[i].String()] = r.JSON()
	}
	a, _ := json.Marshal(stored) // it escapes both alike
	b, _ := json.Marshal(kept)
	d.Edited = err != nil || string(a) != string(b)
	return nil
}

// desiredPage shows the profile that a device keeps, value by value.
type desiredPage struct {
	Top  *deviceHeader
	New  string // link to the form that sets and keeps values, or ""
	Once string // a random key, so that a double click creates one operation
}

func showDesiredState(v *visit, top *deviceHeader) (view, error) {
	if d := top.Desired; d != nil {
		if err := cmp.Or(d.addReceivedTimes(v, top.Device.ID), d.compareWithProfile(v)); err != nil {
			return view{}, err
		}
	}
	p := desiredPage{top, v.desiredFormAddress("device", top.Device.ID), rand.Text()}
	return view{template: "desired", title: "Desired state, " + top.Device.Name, section: "devices", data: p}, nil
}

// readKeptValues asks the device for the values that it is to keep.
func readKeptValues(v *visit) (string, error) {
	text, err := v.readKeptCommands([]string{v.PathValue("id")})
	if err == nil && text == "" {
		err = invalidInput("There are no settings to read from the device, because its desired state does not contain any values.")
	}
	if err != nil {
		return "", err
	}
	return "", v.queueOnce(v.PathValue("id"), text)
}

func stopKeeping(v *visit) (string, error) {
	return "", v.api().StopKeeping(v.Context(), v.PathValue("id"))
}
