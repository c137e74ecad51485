package campaignview

import (
	"cmp"
	"encoding/json"
	"fmt"
	"net/url"
	"slices"
	"strings"

	"dormouse/actors/desired"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/profile"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
	"dormouse/node/view"
)

// CompareText formats a value with its unit. It returns "" if the value is unknown.
func CompareText(raw json.RawMessage, unit string) string {
	if raw == nil {
		return ""
	}
	text := cmp.Or(map[string]string{"true": "Yes", "false": "No", `""`: "(empty)"}[string(raw)],
		words.ResourceText(raw))
	if text != strings.TrimSpace(text) { // without quotes, values that differ only in spaces would look alike
		text = "“" + text + "”"
	}
	return strings.TrimSpace(human.Clip(text, words.MaxTextLength) + " " + objectview.FormatUnit(unit))
}

// desiredStates holds the look of each drift status, by its name in the API. It covers both the statuses of a
// whole device and those of individual values.
var desiredStates = map[string]web.Look{
	"same":    {Icon: "s-done", Kind: "ok", Word: "Same"},
	"unknown": {Icon: "s-unknown", Kind: "idle", Word: "Not known"},
	"drifted": {Icon: "s-late", Kind: "late", Word: "Drifted"},
	"givenUp": {Icon: "s-failed", Kind: "bad", Word: "Given up"},
	"missing": {Icon: "s-late", Kind: "late", Word: "No such instance"},
	"exempt":  {Icon: "s-held", Kind: "idle", Word: "Exempt"},
}

// DesiredState is the desired state of a device, as the device's pages show it.
type DesiredState struct {
	*platform.DesiredState
	Address, Compare string // URLs of the desired state tab, and of the comparison with the current profile
	Standing         web.Look
	Headline         string
	Says             web.Phrase
	Rows             []desiredRow // values that need attention come first
	Drifted          int64
	CanKeep          bool
	// Change links to the form filled in with the device's desired values. Anew links to the form filled in
	// with the current values of the profile.
	Change, Anew string
	// Edited and Deleted report whether the profile was edited or deleted after it was assigned to the
	// device. They are set by CompareWithProfile, which only the desired state tab calls.
	Edited, Deleted bool
}

type desiredRow struct {
	Name, Path, Wanted, Seen string
	State                    web.Look
	Since                    words.Moment
	Received                 words.Moment // when Seen was received; set by AddReceivedTimes, for the desired state tab
}

// LoadDesiredState reads the desired state of a device. It returns nil if the device has no desired state, or if the user
// is not permitted to see it.
func LoadDesiredState(v *web.Visit, device string) (*DesiredState, error) {
	if !v.Can(access.InventoryRead | access.DataRead) {
		return nil, nil
	}
	s, err := v.API().DesiredState(v.Context(), device)
	if web.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	d := &DesiredState{
		DesiredState: s, Address: web.DeviceURL(device, "desired"), Standing: desiredStates[s.State],
		CanKeep: v.Can(access.OperationCreate),
		Compare: web.DeviceURL(device, "compare") + "?with=" + url.QueryEscape(profile.ProfilePrefix+s.Profile),
	}
	mode := map[bool]string{true: "report"}[s.Keep.ReportOnly]
	d.Change = KeepFormAddress(v, "device", device, "keep", mode)
	d.Anew = KeepFormAddress(v, "device", device, "keep", mode, "profile", s.Profile, "preview", "yes")
	order := []string{"drifted", "missing", "unknown", "exempt", "same"}
	slices.SortStableFunc(s.Values, func(a, b platform.DesiredValue) int {
		return slices.Index(order, a.State) - slices.Index(order, b.State)
	})
	for _, p := range s.Values {
		if p.State == "drifted" || p.State == "missing" {
			d.Drifted++
		}
		d.Rows = append(d.Rows, desiredRow{
			Name: cmp.Or(p.Name, "Resource"), Path: p.Path, Wanted: CompareText(p.Wanted, p.Unit),
			Seen:  CompareText(p.Seen, p.Unit),
			State: desiredStates[p.State], Since: v.Clock.Moment(p.Since),
		})
	}
	if d.State == "same" && len(d.Exempt) > 0 {
		d.Standing = desiredStates["exempt"]
	}
	d.Headline = d.headline()
	text, due := view.DescribeNextRepair(d.DesiredState, v.Clock.Now)
	d.Says = web.Phrase{Before: text}
	if !due.IsZero() {
		d.Says = web.Phrase{Before: text, At: v.Clock.Moment(due), After: "."}
	}
	return d, nil
}

func (d *DesiredState) headline() string {
	switch d.State {
	case "givenUp":
		return fmt.Sprintf("The server has stopped repairing the drift from the profile “%s”", d.Profile)
	case "drifted":
		return fmt.Sprintf("%s drifted from the profile “%s”", words.Count(d.Drifted, "value")+
			human.OneOrMany(d.Drifted, " has", " have"), d.Profile)
	}
	if n := int64(len(d.Exempt)); n > 0 {
		return fmt.Sprintf("%s of the profile “%s” %s overwritten, and no longer enforced", words.Count(n, "value"),
			d.Profile, human.OneOrMany(n, "is", "are"))
	}
	if d.State == "unknown" {
		return fmt.Sprintf("The device's current values for some settings of the profile “%s” are not known",
			d.Profile)
	}
	return fmt.Sprintf("The device matches the profile “%s”", d.Profile)
}

// Deviates reports whether the device is known not to have all values of its profile.
func (d *DesiredState) Deviates() bool {
	return d != nil && (d.State == "drifted" || d.State == "givenUp" || len(d.Exempt) > 0)
}

// Summary returns a clause to append to the heading of a comparison. It returns "" unless the device deviates
// from its desired state.
func (d *DesiredState) Summary() string {
	if !d.Deviates() {
		return ""
	}
	return "; a value differs from the desired state"
}

// Deviation describes how the value at a path deviates from the desired state, or returns "" if it does not.
// d may be nil.
func (d *DesiredState) Deviation(path string) string {
	if d == nil {
		return ""
	}
	for _, p := range d.Values {
		if text := map[string]string{
			"drifted": "Drifted from ", "exempt": "Overwritten, and no longer kept at the desired value ",
		}[p.State]; p.Path == path && text != "" {
			return text + CompareText(p.Wanted, p.Unit)
		}
	}
	return ""
}

// WriteWarning warns that an ordinary write to the path stops the enforcement of its desired value. It
// returns "" if the path has no desired value, or is already exempt.
func (d *DesiredState) WriteWarning(path string) string {
	for _, p := range d.Values {
		if p.Path == path && p.State != "exempt" {
			return "The desired state keeps this resource at " + CompareText(p.Wanted, p.Unit) +
				". If you write a different value, the resource is no longer " +
				"kept at that value, and the change does not count as drift."
		}
	}
	return ""
}

// AddReceivedTimes adds to each row the time at which its value was last received. The server does not poll
// devices, so the status "Same" is only known to have been true at that time.
func (d *DesiredState) AddReceivedTimes(v *web.Visit, device string) error {
	byInstance := map[lwm2m.Path][]platform.LastValueJSON{}
	for i, row := range d.Rows {
		path, err := lwm2m.ParsePath(row.Path)
		if err != nil {
			return err
		}
		values, read := byInstance[path.Parent()]
		if !read {
			values, err = objectview.LoadValuesBelow(v, device, path.Parent())
			if err != nil {
				return err
			}
			byInstance[path.Parent()] = values
		}
		if at := slices.IndexFunc(values, func(l platform.LastValueJSON) bool {
			return strings.HasPrefix(l.Path+"/", row.Path+"/")
		}); at >= 0 && row.Seen != "" {
			d.Rows[i].Received = v.Clock.Moment(values[at].Time.Time)
		}
	}
	return nil
}

// CompareWithProfile checks whether the stored profile still exists and still matches the device's desired
// values. It records the result in d.Deleted and d.Edited.
func (d *DesiredState) CompareWithProfile(v *web.Visit) error {
	p, err := LoadProfile(v, d.Profile)
	if web.IsNotFound(err) {
		d.Deleted = true
		d.Anew = ""
		return nil
	}
	if err != nil {
		return err
	}
	now, err := desired.NewRevision(p, v.Site.Definitions(v.User.Tenant))
	resources := profile.Resources(now.Values)
	var paths, keptPaths []lwm2m.Path
	for _, r := range resources {
		paths = append(paths, r.Path())
	}
	kept := map[string]any{}
	stored := map[string]any{}
	for _, value := range d.Values {
		path, _ := lwm2m.ParsePath(value.Path) // the server generated the path, so it is valid
		keptPaths = append(keptPaths, path)
		kept[value.Path] = value.Wanted
	}
	AlignServerInstance(paths, keptPaths)
	for i, r := range resources {
		stored[paths[i].String()] = r.JSON()
	}
	a, _ := json.Marshal(stored) // encoding both maps gives them the same escaping
	b, _ := json.Marshal(kept)
	d.Edited = err != nil || string(a) != string(b)
	return nil
}

// KeepPermissions are the permissions that the form "Set and keep a value" needs. Creating a new profile
// in that form also needs access.InventoryWrite.
const KeepPermissions = CreatePermissions | access.DataRead

// KeepFormAddress returns the URL of the form "Set and keep a value", with the given pairs of parameter name and
// value. It returns "" if the user cannot submit the form. These parameters fill in the form:
//
//	q, device     the devices, by a filter or by IDs
//	profile       the settings of that profile; if "only" is also given, just its paths are selected
//	value/3/0/14  a setting with its value
//	keep          "report" if nothing is to be written
//	preview       the preview is shown at once
func KeepFormAddress(v *web.Visit, pairs ...string) string {
	if !v.Can(KeepPermissions) {
		return ""
	}
	return web.WithQuery(web.Root+"devices/keep", web.NonEmptyQuery(pairs...))
}

// AlignServerInstance rewrites the Server object (/1) entries of paths to use the instance ID that others
// uses. It does so only if each list refers to exactly one Server instance. The server treats those two
// instances as the same, as package profile does. For example, /1/0/1 becomes /1/1/1 if others contains
// /1/1/2.
func AlignServerInstance(paths, others []lwm2m.Path) {
	serverInstances := func(list []lwm2m.Path) (ids []uint16) {
		for _, p := range list {
			if p.Object() == 1 && !slices.Contains(ids, p.Instance()) {
				ids = append(ids, p.Instance())
			}
		}
		return ids
	}
	if to := serverInstances(others); len(to) == 1 && len(serverInstances(paths)) == 1 {
		for i, p := range paths {
			if p.Object() == 1 {
				paths[i] = lwm2m.NewPath(1, to[0], p.Resource())
			}
		}
	}
}

// LoadProfile reads a profile by its name.
func LoadProfile(v *web.Visit, name string) (*profile.Profile, error) {
	p := new(profile.Profile)
	return p, v.Get(api.ProfilesPath+"/"+url.PathEscape(name), nil, p)
}
