package firmware

import (
	"encoding/json"
	"maps"
	"slices"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// maxInventory is the maximum number of components and packages in a device's c8y_SoftwareList.
const maxInventory = 128

// IsSoftware reports whether p lies in the object for software packages (9) or for components (33629).
func IsSoftware(p lwm2m.Path) bool {
	return p.Len() > 0 && (p.Object() == PackageObject || p.Object() == ComponentObject)
}

// IsSoftwareVersion reports whether p is the version resource of a firmware component or software package.
func IsSoftwareVersion(p lwm2m.Path) bool {
	return p.Len() == 3 && slices.ContainsFunc(layouts[componentKind:], func(l layout) bool { return p.Object() == l.object && p.Resource() == l.version })
}

// FollowsSoftware reports whether p is the state, result or version resource of a firmware component or
// software package. Update jobs observe these resources, and campaigns read them while monitoring a device.
func FollowsSoftware(p lwm2m.Path) bool {
	return p.Len() == 3 && slices.ContainsFunc(layouts[componentKind:], func(l layout) bool {
		return p.Object() == l.object && slices.Contains([]uint16{l.state, l.result, l.version}, p.Resource())
	})
}

// HidesPackage reports whether the values of an LwM2M Software Management instance are too incomplete to tell which
// package is installed in it. isWhole says that the entire instance was read, so that omitted resources count as
// missing. The slice must not be empty.
func HidesPackage(values []lwm2m.Node, isWhole bool) bool {
	l := &layouts[packageKind]
	r, hasState := parseReading(packageKind, values)
	if hasState && !r.installed {
		return false
	}
	lacksName := r.name == "" && (isWhole || hasResource(values, l.name))
	lacksState := !hasState && (isWhole || hasResource(values, l.state))
	return lacksName || lacksState
}

// UpdateInventory applies reported resource values to a device's stored JSON list of installed software
// (c8y_SoftwareList). It returns the new list, or nil if nothing has changed.
//
// The callback isGone selects old entries to discard before the values are applied. Any change also discards the
// entries that API clients wrote.
func UpdateInventory(stored json.RawMessage, nodes []lwm2m.Node, isGone func(instance lwm2m.Path) bool) json.RawMessage {
	list := platform.InstalledSoftwareOf(stored)
	old := map[lwm2m.Path]platform.InstalledSoftware{}
	now := map[lwm2m.Path]platform.InstalledSoftware{}
	for _, s := range list {
		if p, err := lwm2m.ParsePath(s.Path); err == nil && IsSoftware(p) {
			old[p] = s
			if !isGone(p) {
				now[p] = s
			}
		}
	}
	for k, name := range map[kind]string{componentKind: platform.SoftwareOfComponent, packageKind: platform.SoftwareOfPackage} {
		for _, values := range byInstance(layouts[k].object, nodes) {
			p := values[0].Path.Prefix(2)
			s, runs := now[p]
			for _, n := range values {
				switch l := &layouts[k]; n.Path.Resource() {
				case l.name:
					s.Name = text(n.Value)
				case l.version:
					s.Version = text(n.Value)
				case l.state:
					state, _ := number(n.Value)
					runs = state == packageInstalled
				}
			}
			s.Type = name
			s.Path = p.String()
			if s.Name != "" && (runs || k == componentKind) {
				now[p] = s
			} else {
				delete(now, p)
			}
		}
	}
	if maps.Equal(old, now) {
		return nil
	}
	list = []platform.InstalledSoftware{}
	for _, p := range slices.SortedFunc(maps.Keys(now), lwm2m.Path.Compare)[:min(len(now), maxInventory)] {
		list = append(list, now[p])
	}
	raw, _ := json.Marshal(list) // cannot fail: the entries contain only strings
	return raw
}
