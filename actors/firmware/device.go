package firmware

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
)

// Device holds the information about the device and the node that a firmware job needs to handle an
// event.
type Device struct {
	Settings
	HasObject bool // the registration lists object 5
	// HasComponents and HasPackages are true if the registration lists object 33629 and object 9,
	// respectively.
	HasComponents, HasPackages bool
	// ListedComponents and ListedPackages count the instances of those objects in the registration.
	ListedComponents, ListedPackages int
	// Runs reports whether version is the version that the device last reported for the named component
	// or package. It may be nil.
	Runs func(name, version string) bool
	// WasInterrupted reports whether the last update to this version of a package has failed. It may be nil.
	WasInterrupted func(name, version string) bool
	// NewToken returns a new download token for the next package in a list.
	NewToken func() Token

	Probation time.Duration // how long to watch for a rollback after installation; 0 disables this
	MaxBlock  int           // largest block size that the session supports, a power of two; 0 for no limit
	// InstallWithin is how long the device may stay in state 2 (downloaded) after Execute. If it is 0,
	// the job's own limits apply.
	InstallWithin time.Duration
	// UsualGap is the usual interval between the device's check-ins, or 0 if it is unknown.
	UsualGap time.Duration
	// IsEncrypted is true if the device is connected over DTLS or TLS.
	IsEncrypted bool
	// HasDownloadCertificate is true if the operator has supplied the certificate for downloads over https. Devices cannot
	// verify the self-signed certificate that the node uses otherwise.
	HasDownloadCertificate bool
	// URL returns the address from which the device can download the image from this server with the
	// given scheme and token, or "" if the scheme is not available.
	URL func(scheme string, t Token) string
}

// Resources of object 3 (OMA Core E.4).
var (
	pathVersion = lwm2m.NewPath(3, 0, 3)
	pathReboot  = lwm2m.NewPath(3, 0, 4)
	pathBattery = lwm2m.NewPath(3, 0, 9)
)

// Observed returns the resources of object 5 that a firmware job observes: State and Update Result.
func Observed() []lwm2m.Path { return slices.Clone(observedOfFirmware) }

var observedOfFirmware = new(Job).Observed()

// Values of the State resource (/5/0/3).
const (
	stateIdle = iota
	stateDownloading
	stateDownloaded
	stateUpdating
)

// reading is the update status that a device reported for its firmware, one firmware component or one software package.
// It always uses the state and result codes of the LwM2M Firmware Update object (5). Only those two codes are
// persisted.
type reading struct {
	state, result int
	uri           string
	hasURI        bool
	pushes, pulls bool
	protocols     uint16 // a bit for each supported delivery method
	maxDefer      time.Duration

	// The following fields are set only for components and packages.
	instance            uint16
	name, version       string
	installed, inactive bool // set only for packages
	links, conflicts    []uint16
	all                 readings // all instances in the same Read

	// settled is true if the previous reading had the same state and result, so the version that was
	// read between the two belongs to this state. Otherwise the device may have installed the package
	// since the version was read.
	settled bool
}

// parseReadings extracts the update status of each object instance from the response to an LwM2M Read. It skips
// instances that lack a state resource.
func parseReadings(k kind, nodes []lwm2m.Node) (all readings) {
	for _, nodes := range byInstance(layouts[k].object, nodes) {
		if r, ok := parseReading(k, nodes); ok {
			all = append(all, r)
		}
	}
	return all
}

// byInstance returns the resource values of the given object, grouped by object instance in ascending
// order of instance ID.
func byInstance(object uint16, nodes []lwm2m.Node) (groups [][]lwm2m.Node) {
	of := map[uint16][]lwm2m.Node{}
	for _, n := range nodes {
		if n.Path.Len() >= 3 && n.Path.Object() == object {
			of[n.Path.Instance()] = append(of[n.Path.Instance()], n)
		}
	}
	for _, instance := range slices.Sorted(maps.Keys(of)) {
		groups = append(groups, of[instance])
	}
	return groups
}

// parseReading extracts a device's update status from the resource values of one LwM2M object instance. It returns
// false if the values do not include the update state.
func parseReading(k kind, nodes []lwm2m.Node) (r reading, ok bool) {
	l := &layouts[k]
	method := -1
	r.instance = nodes[0].Path.Instance()
	for _, n := range nodes {
		v, isNumber := number(n.Value)
		switch id := n.Path.Resource(); {
		case id == l.uri:
			r.uri = text(n.Value)
			r.hasURI = true
		case id == l.name:
			r.name = text(n.Value)
		case id == l.version:
			r.version = text(n.Value)
		case id == l.active:
			r.inactive = n.Value.Equal(lwm2m.Boolean(false))
		case id == l.links:
			r.links = appendLink(r.links, n.Value)
		case id == l.conflicts:
			r.conflicts = appendLink(r.conflicts, n.Value)
		case !isNumber:
		case id == l.state:
			r.state = k.stateOf(v)
			r.installed = k == packageKind && v == packageInstalled
			ok = true
		case id == l.result:
			r.result = k.resultOf(v)
		case id == l.method:
			method = v
		case id == l.protocols && v < len(protocols):
			r.protocols |= protocols[v].bit()
		case id == l.maxDefer:
			r.maxDefer = time.Duration(v) * time.Second
		}
	}
	// A device that reports no delivery method is assumed to accept a push, and to support a pull if it has a Package
	// URI. Object 9 reports neither, so both methods are assumed for it.
	r.pushes = method != 0
	r.pulls = method == 0 || method == 2 || method != 1 && r.hasURI || k == packageKind
	if k == packageKind && !r.installed {
		r.version = "" // this version is not running yet
	}
	return r, ok
}

// appendLink appends the instance ID of the firmware component that v links to. It returns the slice unchanged if v is
// not such a link, or if the slice already has maxLinks entries.
func appendLink(instances []uint16, v lwm2m.Value) []uint16 {
	if v.Kind() != lwm2m.KindObjlnk || v.Link().Object != ComponentObject || len(instances) == maxLinks {
		return instances
	}
	return append(instances, v.Link().Instance)
}

// maxLinks limits how many linked components, and how many conflicting components, an update job considers
// for each firmware component.
const maxLinks = 16

// number returns v as an integer, regardless of the type in which the device sent it. It returns false
// unless v is a whole number from 0 to 2^31-1.
func number(v lwm2m.Value) (int, bool) {
	n, err := strconv.ParseUint(text(v), 10, 31)
	return int(n), err == nil
}

// maxText is the maximum length in bytes of a device-reported string that a job keeps.
const maxText = 255

// text converts a resource value to a valid UTF-8 string of at most maxText bytes. It trims the white space and zero
// bytes with which some devices pad their values.
func text(v lwm2m.Value) string {
	s := v.Text()
	switch v.Kind() {
	case lwm2m.KindInteger, lwm2m.KindUnsigned, lwm2m.KindFloat:
		s = v.String()
	}
	return strings.Trim(strings.ToValidUTF8(s[:min(len(s), maxText)], "?"), "\x00 \t\r\n")
}
