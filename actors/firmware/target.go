package firmware

import (
	"slices"

	"dormouse/codec/lwm2m"
)

// kind identifies the LwM2M object through which a package is installed: firmware (5), component
// (33629) or software package (9). The values are stored, so they must not change.
type kind uint8

const (
	firmwareKind kind = iota
	componentKind
	packageKind
	anyKind // an item whose kind is unknown until the device's components have been read
)

// These are the IDs of the LwM2M objects through which firmware, software packages and firmware components are updated.
const (
	FirmwareObject  = 5
	PackageObject   = 9
	ComponentObject = 33629
)

// layout holds the ID of an LwM2M update object and the IDs of its resources. The constant absent stands for
// a resource that the object does not have.
type layout struct {
	object                              uint16
	image, uri, install, cancel         uint16
	state, result, name, version        uint16
	protocols, method, maxDefer, active uint16
	links, conflicts                    uint16
}

const absent = lwm2m.MaxID

// layouts holds the standard resource IDs of the LwM2M objects for firmware, firmware components and software packages.
// Software packages use Uninstall as their cancel resource, because it also discards a delivered package.
var layouts = [anyKind]layout{
	firmwareKind:  {FirmwareObject, 0, 1, 2, 10, 3, 5, absent, absent, 8, 9, 13, absent, absent, absent},
	componentKind: {ComponentObject, 0, 1, 2, 10, 3, 5, 14, 15, 8, 9, 13, absent, 16, 17},
	packageKind:   {PackageObject, 2, 3, 4, 6, 7, 9, 0, 1, absent, absent, absent, 12, absent, absent},
}

const activateResource = 10 // the Activate resource of object 9

// target is the object instance that a job works on. The zero value is /5/0.
type target struct {
	kind     kind
	instance uint16 // absent while the job reads the whole object to find the instance
}

func (t target) layout() *layout { return &layouts[t.kind] }

// surveys reports whether no instance has been chosen yet, because the job is reading the whole object to find out what
// the device has installed.
func (t target) surveys() bool { return t.instance == absent }

func (t target) path(resource uint16) lwm2m.Path {
	return lwm2m.NewPath(t.layout().object, t.instance, resource)
}

// readPath returns the path that the job reads to learn the target's state. For firmware it is /5/0.
// For components and packages it is the whole object, because the names, versions and links of all
// instances matter.
func (t target) readPath() lwm2m.Path {
	if t.kind == firmwareKind {
		return lwm2m.NewPath(FirmwareObject, 0)
	}
	return lwm2m.NewPath(t.layout().object)
}

// StatusResources returns the IDs of the resources that describe the update status in p's LwM2M object. It returns nil
// if the object is not used for updates.
//
// The state resource comes first. Reading in this order ensures that the version and result are never older than the
// state.
func StatusResources(p lwm2m.Path) []uint16 {
	for k, l := range layouts {
		if p.IsRoot() || p.Object() != l.object {
			continue
		}
		if kind(k) == packageKind {
			l.uri = absent // the URI of object 9 is not readable
		}
		all := []uint16{l.state, l.result, l.name, l.version, l.active, l.uri, l.protocols, l.method, l.maxDefer, l.links, l.conflicts}
		return slices.DeleteFunc(all, func(id uint16) bool { return id == absent })
	}
	return nil
}

// Observed returns the paths of the state and result resources of the object instance being updated. They
// should be observed while [Job.Observes] returns true.
func (j *Job) Observed() []lwm2m.Path {
	return []lwm2m.Path{j.path(j.layout().state), j.path(j.layout().result)}
}

// Uses reports whether the job may install a package through the LwM2M object with the given ID.
func (j *Job) Uses(object uint16) bool {
	return object == FirmwareObject || j.list != nil && (object == PackageObject || object == ComponentObject)
}

// packageInstalled is the value INSTALLED of the Update State resource of a software package (/9/x/7).
const packageInstalled = 4

// packageStates maps the Update State of a software package (/9/x/7) to the equivalent State of the Firmware Update
// object (/5/0/3). In package state 2 the device is still verifying the package, which counts as downloading.
var packageStates = [...]int{stateIdle, stateDownloading, stateDownloading, stateDownloaded, stateIdle}

// packageResults maps the failure codes in the Update Result of a software package (/9/x/9) to the equivalent codes of
// the Firmware Update object (/5/0/5). Codes below 50 are omitted, because they do not report a failure.
var packageResults = map[int]int{
	50: resultNoRoom, 51: resultNoMemory, 52: resultConnectionLost, 53: resultDamaged, 54: resultBadType, 56: resultBadURI, 58: resultNotInstalled,
}

// stateOf converts the update state v, reported by an object of kind k, to the equivalent state of the LwM2M Firmware
// Update object.
func (k kind) stateOf(v int) int {
	if k == packageKind && v < len(packageStates) {
		return packageStates[v]
	}
	return v
}

// resultOf converts the result code v, reported by an object of kind k, to the equivalent code of the LwM2M Firmware
// Update object. A failure code without an equivalent is returned unchanged.
func (k kind) resultOf(v int) int {
	switch result, known := packageResults[v]; {
	case k != packageKind:
		return v
	case known:
		return result
	case v < 50:
		return resultNone
	}
	return v
}

// reported converts a normalized failure code back to the code that the device sent. The two differ only for software
// packages.
func (k kind) reported(result int) int {
	for v, r := range packageResults {
		if k == packageKind && r == result {
			return v
		}
	}
	return result
}

// readings holds the update state of every instance of a firmware, component or software object, as returned
// by one Read.
type readings []reading

// find returns the first reading for which wanted returns true, and reports whether there is one.
func (all readings) find(wanted func(reading) bool) (reading, bool) {
	if i := slices.IndexFunc(all, wanted); i >= 0 {
		return all[i], true
	}
	return reading{}, false
}

func (all readings) of(instance uint16) (reading, bool) {
	return all.find(func(r reading) bool { return r.instance == instance })
}

// named returns the instance with the given name, and reports whether there is one. It prefers an
// instance where the package is installed to one where it is only downloaded.
func (all readings) named(name string) (reading, bool) {
	if r, found := all.find(func(r reading) bool { return r.name == name && r.installed }); found {
		return r, true
	}
	return all.find(func(r reading) bool { return r.name == name })
}
