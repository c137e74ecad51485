package desired

import (
	"iter"
	"slices"
	"time"

	"dormouse/codec/compare"
	"dormouse/codec/ids"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
)

// Kept is the profile that one device keeps, and how the device stands to it. The caller tells it
// what happens, and calls Judge afterwards.
type Kept struct {
	Profile    string
	Revision   int64
	ReportOnly bool // it is never repaired
	Since      time.Time
	// LastBefore is the newest operation of the shard at that time, or else that of the campaign which has
	// brought the profile. Up to it, none exempts a path.
	LastBefore ids.Operation
	Settings   []Setting // in the order of paths

	Repair  ids.Operation // the one that is open, 0 for none
	Written time.Time     // when the last write ended; zero: there was none

	strikes  uint8
	peace    time.Time // since when no value differs
	asked    bool      // a person waits for the first write
	onTrial  bool      // the last write has earned no strike yet
	silences uint8     // Reads in a row that got no answer, or were postponed
	misses   uint8     // check-ins in the place of an answer to a line of the repair

	unanswered bool  // the last Read has got no answer, and the device has not registered since
	evasions   uint8 // how often it has registered in the place of an answer

	answered time.Time // when a Read has last got an answer; zero: the device has registered since
	restarts uint8     // Registers in a row that came soon after an answer, with no write between them
}

// New returns a revision as a device keeps it of which nothing was seen yet.
func New(now time.Time, r *Revision, reportOnly bool) *Kept {
	k := &Kept{Profile: r.Profile, Revision: r.Number, ReportOnly: reportOnly, Since: now, peace: now}
	for _, values := range compare.Resources(r.Values) {
		k.Settings = append(k.Settings, Setting{Wanted: values, Since: now})
	}
	return k
}

// State sums up the settings, as of the last Judge.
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

// find returns the first setting that fits, nil for none.
func (k *Kept) find(fits func(*Setting) bool) *Setting {
	for s := range k.all() {
		if fits(s) {
			return s
		}
	}
	return nil
}

// Difference is a sentence about the first value that differs or lacks its instance, "" if none does.
func (k *Kept) Difference() string {
	if s := k.find(func(s *Setting) bool { return s.Status == Differs || s.Status == Missing }); s != nil {
		return s.difference()
	}
	return ""
}

// At visits the settings that lie below a path, and the one to which the path belongs.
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

// See notes the value of a resource or resource instance. An answer, which the device has just
// given to a request, spares a Read.
func (k *Kept) See(p lwm2m.Path, v lwm2m.Value, isAnswer bool) {
	for s := range k.At(p) {
		if s.see(p, v); isAnswer {
			s.reading = noReading
		}
	}
}

// Forget notes that the value at a path is gone.
func (k *Kept) Forget(p lwm2m.Path) {
	for s := range k.At(p) {
		s.Seen = slices.DeleteFunc(s.Seen, func(v compare.Setting) bool { return v.Path == p })
	}
}

// Overwritten notes that another operation has written to a setting. If that wrote anything but the
// wanted values, the setting is exempt. If it wrote those, the setting is kept again.
func (s *Setting) Overwritten(now time.Time, values compare.Values) {
	s.Seen = values
	switch {
	case !values.Equal(s.Wanted):
		s.Seen = nil
		s.become(now, Exempt)
	case !s.isKept():
		s.become(now, Equal)
	}
}

// List notes which instances the device has. An object that is listed without instances may have
// any. Where the device and the profile have one Server instance each, they are the same whatever
// their IDs, as in package compare.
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
		case s.isKept() && !listed:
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

func (k *Kept) alignServer(objects []link.Object) {
	const server = 1
	own, kept := instancesOf(objects, server), slices.Collect(k.At(lwm2m.NewPath(server)))
	if len(own) != 1 || len(kept) == 0 {
		return
	}
	if from := kept[0].Path().Parent(); from != own[0] && from == kept[len(kept)-1].Path().Parent() {
		for _, s := range kept {
			s.moveTo(own[0])
		}
	}
}

// HasWork reports that something is to be read or repaired, now or later, or that a repair is open.
func (k *Kept) HasWork() bool {
	_, reads := k.NextRead()
	return reads || k.Repair != 0 || k.NeedsRepair()
}
