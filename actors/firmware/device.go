package firmware

import (
	"strconv"
	"strings"
	"time"

	"dormouse/codec/lwm2m"
)

// Device is what a job must know of its device and of the node.
type Device struct {
	Settings
	HasObject bool          // the registration lists object 5
	Probation time.Duration // 0: none
	MaxBlock  int           // the largest block that its session carries, a power of two; 0: any
	// InCampaign says that a success lets other devices follow, so it must show in the version.
	InCampaign bool
	// InstallWithin is how long after Execute the device may stay in state 2; 0: as the job decides.
	InstallWithin time.Duration
	// UsualGap is the time between its check-ins, 0 where that is not known.
	UsualGap time.Duration
	// URL is where the device downloads from us by a scheme, "" where it cannot.
	URL func(scheme string, t Token) string
}

// Resources of the objects 3 and 5 (OMA Core E.4, E.6).
var (
	pathVersion = lwm2m.NewPath(3, 0, 3)
	pathReboot  = lwm2m.NewPath(3, 0, 4)
	pathBattery = lwm2m.NewPath(3, 0, 9)

	pathObject    = lwm2m.NewPath(5, 0)
	pathPackage   = lwm2m.NewPath(5, 0, 0)
	pathURI       = lwm2m.NewPath(5, 0, 1)
	pathUpdate    = lwm2m.NewPath(5, 0, 2)
	pathState     = lwm2m.NewPath(5, 0, 3)
	pathResult    = lwm2m.NewPath(5, 0, 5)
	pathProtocols = lwm2m.NewPath(5, 0, 8)
	pathMethod    = lwm2m.NewPath(5, 0, 9)
	pathCancel    = lwm2m.NewPath(5, 0, 10)
	pathMaxDefer  = lwm2m.NewPath(5, 0, 13)
)

// Observed are the resources to observe while Job.Observes.
func Observed() []lwm2m.Path { return []lwm2m.Path{pathState, pathResult} }

// Values of /5/0/3.
const (
	stateIdle = iota
	stateDownloading
	stateDownloaded
	stateUpdating
)

// reading is what one Read of /5/0 says. Only state and result are stored.
type reading struct {
	state, result int
	uri           string
	hasURI        bool
	pushes, pulls bool
	protocols     uint16 // a bit for each delivery
	maxDefer      time.Duration

	// settled: the reading before said the same, so the version that was read between
	// the two belongs to this state. Else the device may have installed since.
	settled bool
}

// parseReading needs the state. A device that names no delivery method takes a
// push, and pulls if it shows a Package URI.
func parseReading(nodes []lwm2m.Node) (r reading, ok bool) {
	method := -1
	for _, n := range nodes {
		v, isNumber := number(n.Value)
		switch p := n.Path.Prefix(3); {
		case p == pathURI:
			r.uri, r.hasURI = text(n.Value), true
		case !isNumber:
		case p == pathState:
			r.state, ok = v, true
		case p == pathResult:
			r.result = v
		case p == pathMethod:
			method = v
		case p == pathProtocols && v < len(protocols):
			r.protocols |= protocols[v].bit()
		case p == pathMaxDefer:
			r.maxDefer = time.Duration(v) * time.Second
		}
	}
	r.pushes = method != 0
	r.pulls = method == 0 || method == 2 || method != 1 && r.hasURI
	return r, ok
}

// number reads a whole number from 0 to 2^31-1, in whichever type it came.
func number(v lwm2m.Value) (int, bool) {
	n, err := strconv.ParseUint(text(v), 10, 31)
	return int(n), err == nil
}

// maxText bounds a text of a device that a job keeps, in bytes.
const maxText = 255

// text is a value without the blanks and the zero byte that some clients append.
func text(v lwm2m.Value) string {
	s := v.Text()
	switch v.Kind() {
	case lwm2m.KindInteger, lwm2m.KindUnsigned, lwm2m.KindFloat:
		s = v.String()
	}
	return strings.Trim(strings.ToValidUTF8(s[:min(len(s), maxText)], "?"), "\x00 \t\r\n")
}
