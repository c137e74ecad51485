package desired

import (
	"iter"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/profile"
)

// Kept holds the profile (a set of resource values) that the server enforces on one device, and how the
// device's values compare with it. The caller reports what happens to the device through methods such as See
// and Registered, and then calls [Kept.Judge] to update the comparison.
type Kept struct {
	Profile    string
	Revision   int64
	ReportOnly bool      // drift is reported, but never repaired
	Since      time.Time // when the profile was assigned, or when the write that applied it ended
	// LastBefore is the ID of the shard's newest operation when the profile was assigned, or else of the operation
	// of the campaign that applied the profile. Operations up to this ID do not make a setting Exempt.
	LastBefore ids.Operation
	Settings   []Setting // sorted by path

	Repair  ids.Operation // the open repair operation; 0 if there is none
	Written time.Time     // when the last write ended; zero if there has been none

	strikes  uint8
	peace    time.Time // since when no value has differed
	asked    bool      // a user is waiting for the first write
	onTrial  bool      // the last write has not been counted as a strike yet
	silences uint8     // consecutive Reads that got no response or were postponed
	misses   uint8     // check-ins that arrived instead of a response to a line of the repair

	unanswered bool  // the last Read got no response, and the device has not registered since
	evasions   uint8 // how often the device has registered instead of responding to a Read

	answered time.Time // when a Read last got a response; zero if the device has registered since
	restarts uint8     // consecutive Registers soon after a response, with no write in between
}

// New returns the initial state for enforcing the profile revision r (a snapshot of wanted resource values)
// on a device. All settings start with the status Unseen, because the device's values are not known yet.
func New(now time.Time, r *Revision, reportOnly bool) *Kept {
	k := &Kept{Profile: r.Profile, Revision: r.Number, ReportOnly: reportOnly, Since: now, peace: now}
	for _, values := range profile.Resources(r.Values) {
		k.Settings = append(k.Settings, Setting{Wanted: values, Since: now})
	}
	return k
}

// State returns the device's overall state, derived from the statuses of the settings as of the last
// call of Judge.
func (k *Kept) State() State {
	switch {
	case k.strikes >= MaxStrikes:
		return GivenUp
	case k.has(Differs), k.has(Missing):
		return Drifted
	case k.has(Unseen):
		return Unknown
	}
	return Same
}

func (k *Kept) has(status Status) bool {
	return slices.ContainsFunc(k.Settings, func(s Setting) bool { return s.Status == status })
}

// find returns the first setting that satisfies the given predicate, or nil if there is none.
func (k *Kept) find(fits func(*Setting) bool) *Setting {
	for s := range k.all() {
		if fits(s) {
			return s
		}
	}
	return nil
}

// Difference returns a sentence that describes the first setting whose value differs or whose instance
// is missing. It returns "" if there is no such setting.
func (k *Kept) Difference() string {
	if s := k.find(func(s *Setting) bool { return s.Status == Differs || s.Status == Missing }); s != nil {
		return s.difference()
	}
	return ""
}

// At iterates over the settings that overlap the path p: those at or below p, and the setting that
// contains p.
func (k *Kept) At(p lwm2m.Path) iter.Seq[*Setting] {
	return func(yield func(*Setting) bool) {
		for i := range k.Settings {
			if s := &k.Settings[i]; (p.Contains(s.Path()) || s.Path().Contains(p)) && !yield(s) {
				return
			}
		}
	}
}

func (k *Kept) all() iter.Seq[*Setting] { return k.At(lwm2m.NewPath()) }

// See records a value that the device has reported for a resource or resource instance of its profile.
// isAnswer is true if the value comes from a fresh response to a request. A scheduled Read of that setting is
// then unnecessary, and is dropped.
func (k *Kept) See(p lwm2m.Path, v lwm2m.Value, isAnswer bool) {
	for s := range k.At(p) {
		s.see(p, v)
		if isAnswer {
			s.reading = noReading
		}
	}
}

// Forget discards the value that was seen at path p, because the device does not have it any more.
func (k *Kept) Forget(p lwm2m.Path) {
	for s := range k.At(p) {
		s.Seen = slices.DeleteFunc(s.Seen, func(v profile.Setting) bool { return v.Path == p })
	}
}

// Overwritten records that an operation has written values to the setting, other than the server's own repair
// of a drifted value. If the values differ from the profile, the server stops enforcing the setting (the
// status Exempt). If they match the profile, the server enforces the setting again.
func (s *Setting) Overwritten(now time.Time, values profile.Values) {
	s.Seen = values
	switch {
	case !values.Equal(s.Wanted):
		s.Seen = nil
		s.become(now, Exempt)
	case !s.isEnforced():
		s.become(now, Equal)
	}
}

// List updates the profile's settings from the device's object list. A setting gets the status Missing if its
// instance is not listed, and the status Unseen if the instance has reappeared.
//
// An object that is listed without instances is assumed to have all instances. If the device and the profile
// each have one instance of the Server object, the two are matched regardless of their IDs, as in package
// profile.
func (k *Kept) List(now time.Time, objects []link.Object) {
	k.alignServer(objects)
	for s := range k.all() {
		own := instancesOf(objects, s.Path().Object())
		listed := len(objects) == 0 || slices.Contains(own, s.Path().Parent()) ||
			len(own) == 0 && slices.ContainsFunc(objects, func(o link.Object) bool { return o.Path.Contains(s.Path()) })
		switch {
		case s.Status == Missing && listed:
			s.reading = withInstance
			s.become(now, Unseen)
		case s.isEnforced() && !listed:
			s.Seen = nil
			s.become(now, Missing)
		}
	}
}

func instancesOf(objects []link.Object, object uint16) (list []lwm2m.Path) {
	for _, o := range objects {
		if o.Path.IsInstance() && o.Path.Object() == object {
			list = append(list, o.Path)
		}
	}
	return list
}

// alignServer moves the settings of the Server object (/1) to the device's instance ID, if the device
// and the profile each have exactly one Server instance.
func (k *Kept) alignServer(objects []link.Object) {
	const server = 1
	own := instancesOf(objects, server)
	kept := slices.Collect(k.At(lwm2m.NewPath(server)))
	if len(own) != 1 || len(kept) == 0 {
		return
	}
	if from := kept[0].Path().Parent(); from != own[0] && from == kept[len(kept)-1].Path().Parent() {
		for _, s := range kept {
			s.moveTo(own[0])
		}
	}
}

// HasWork reports whether enforcing the device's profile still requires requests: a Read or a repair (a write
// of drifted values) is due now or later, or a repair operation is in progress.
func (k *Kept) HasWork() bool {
	_, reads := k.NextRead()
	return reads || k.Repair != 0 || k.NeedsRepair()
}

// CorrectClock passes the times from which pauses count to a function that corrects them.
func (k *Kept) CorrectClock(correct func(...*time.Time)) { correct(&k.Written, &k.peace, &k.answered) }
