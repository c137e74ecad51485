package alarms

import (
	"slices"
	"strings"
	"time"

	"dormouse/actors/alarmrule"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/service/alarmrules"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
)

// shelfFinder determines which alarms on a page are shelved. It loads the rules at most once, and only if the page
// has an acknowledged alarm that a rule raised. The zero value is ready for use.
type shelfFinder struct {
	rules *alarmrules.List
}

// shelvedUntil returns the end of the shelving period that covers an acknowledged alarm, or the zero time.
func (f *shelfFinder) shelvedUntil(v *web.Visit, a *platform.AlarmJSON) (end time.Time) {
	name, _ := fleetview.RuleOfAlarm(a.Type)
	if flooded, isFlood := strings.CutPrefix(a.Type, alarmrule.FloodPrefix); isFlood {
		name = flooded
	}
	if name == "" || a.Status != "ACKNOWLEDGED" || !v.Can(web.DataPermissions) {
		return end
	}
	if f.rules == nil {
		f.rules = new(alarmrules.List)
		_ = v.Get(alarmrules.Path, nil, f.rules) // without the rules, the alarm shows as acknowledged
	}
	for i := range f.rules.Rules {
		r := &f.rules.Rules[i]
		for _, s := range r.Status.Shelves {
			if r.Name == name && (s.Device == 0 || s.Device.String() == a.Source.ID) {
				end = timing.Max(end, s.Until)
			}
		}
	}
	return end
}

// hasShelf reports whether a rule has a shelving period for just the given device. The ID "" stands for all devices.
func hasShelf(r *alarmrules.Rule, deviceID string) bool {
	device, _ := ids.ParseObject(deviceID) // 0 for all devices; the API rejects any other text that is not an ID
	return slices.ContainsFunc(r.Status.Shelves, func(s alarmrule.Shelf) bool { return s.Device == device })
}
