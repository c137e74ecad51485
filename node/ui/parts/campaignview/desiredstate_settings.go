package campaignview

import (
	"cmp"
	"encoding/json"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/internal/domain/profile"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/ui/web"
)

// WhyNotKept explains why a resource cannot be part of a desired state. It returns "" if the resource can.
func WhyNotKept(p lwm2m.Path, definitions *model.Registry) string {
	switch r := definitions.Resource(p.Object(), lwm2m.Version{}, p.Resource()); {
	case definitions.Secret(p):
		return p.String() + " cannot be part of a profile, because it is a secret."
	case slices.Contains([]uint16{0, 2, 21, 23}, p.Object()):
		return p.String() + " cannot be part of a profile, " +
			"because it is a device-specific security or access control setting."
	case profile.Excluded(p, definitions) &&
		(p.Object() == 3 || p.Object() == 3333 || r != nil && strings.EqualFold(r.Name, "Current Time")):
		return p.String() + " cannot be part of a profile, " +
			"because it is a clock or a serial number, which differs between devices."
	case profile.Excluded(p, definitions):
		return p.String() + " cannot be part of a profile, because it holds a package or starts a download."
	case r != nil && r.Operations&model.Write == 0:
		return r.Name + " " + p.String() + " cannot be part of a profile, because it is not writable."
	case r != nil && r.Operations&model.Read == 0:
		return r.Name + " " + p.String() + " cannot be part of a profile, because it cannot be read back."
	}
	return ""
}

// SettingLine is a setting with its value, as the template "setting-lines" lists it.
type SettingLine struct{ Name, Path, Value string }

// NewSettingLine formats one setting with its value and unit.
func NewSettingLine(name, path, unit string, value json.RawMessage) SettingLine {
	return SettingLine{cmp.Or(name, "Resource"), path, CompareText(value, unit)}
}

// SettingLines formats the settings that a campaign writes.
func SettingLines(settings []rollout.Setting) (list []SettingLine) {
	for _, s := range settings {
		list = append(list, NewSettingLine(s.Name, s.Path, s.Unit, s.Value))
	}
	return list
}

// LoadProfiles reads all profiles of the tenant, without their values.
func LoadProfiles(v *web.Visit) ([]profile.Profile, error) {
	list, _, err := web.GetListPage[profile.Profile](v, api.ProfilesPath, "profiles",
		url.Values{"pageSize": {"100"}})
	return list, err
}
