package endpoint

import (
	"encoding/json"
	"slices"
	"strings"
	"time"

	"dormouse/actors/firmware"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/platform"
	"dormouse/internal/changelog"
	"dormouse/internal/reading"
)

// c8y_SoftwareList is the device's newest word about its components and packages, whoever has asked for it.

// noteSoftware takes the values of a message.
func (e firmwareWork) noteSoftware(now time.Time, nodes []lwm2m.Node, from *origin) {
	var news []lwm2m.Node
	for i := range nodes {
		if n := &nodes[i]; firmware.IsSoftware(n.Path) && n.Path.Len() >= 3 && e.judge(now, n.Path, n.At, from).Kind != reading.Old {
			news = append(news, *n)
		}
	}
	complete := from.source == changelog.ReadResponse && len(from.unreadable) == 0 && slices.ContainsFunc(from.paths, firmware.IsSoftware)
	if (len(news) > 0 || complete && len(nodes) == 0) && !from.overtaken {
		e.updateInventory(news, func(instance lwm2m.Path) bool {
			return complete && slices.ContainsFunc(from.paths, func(p lwm2m.Path) bool { return p.Contains(instance) })
		})
	}
}

// dropUnlistedSoftware takes the instances that a Register lists. One that names only an object says nothing of them.
func (e firmwareWork) dropUnlistedSoftware() {
	if r := e.reg(); strings.Contains(r.Settings.Fragments, platform.SoftwareListFragment) {
		e.updateInventory(nil, func(instance lwm2m.Path) bool {
			return !listed(&r.Objects, instance) && (!e.lists(instance.Object()) || listsInstanceOf(&r.Objects, instance.Prefix(1)))
		})
	}
}

func (e firmwareWork) updateInventory(nodes []lwm2m.Node, isGone func(lwm2m.Path) bool) {
	if e.shard.Env.level() < format.Fourth {
		return
	}
	stored := storedFragments(e.reg().Settings.Fragments).Get(platform.SoftwareListFragment)
	if raw := firmware.UpdateInventory(stored, nodes, isGone); raw != nil {
		e.changeFragments([]mapping.Change{{Fragment: platform.SoftwareListFragment, Raw: raw}})
	}
}

func (e firmwareWork) installedSoftware() (list []platform.InstalledSoftware) {
	_ = json.Unmarshal(storedFragments(e.reg().Settings.Fragments).Get(platform.SoftwareListFragment), &list) // it may have none
	return list
}

// noteDeviceProfile sets c8y_Profile if the fragments are those of an operation that has applied one.
func (e firmwareWork) noteDeviceProfile(now time.Time, of platform.Fragments) {
	if of.Get(platform.DeviceProfileFragment) == nil {
		return
	}
	profile := platform.Fragments{}
	for _, name := range []string{"profileName", "profileId"} {
		if raw := of.Get(name); raw != nil {
			profile = profile.With(name, raw)
		}
	}
	e.changeFragments([]mapping.Change{{Fragment: "c8y_Profile", Raw: profile.With("profileExecuted", []byte("true")).Append(nil)}})
	e.reg().Settings.Changed, e.saveRegistration = now.Truncate(time.Millisecond), true
}
