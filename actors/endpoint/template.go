package endpoint

import (
	"hash/maphash"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// template is an immutable cache entry for the state that similar devices share, such as their tenant and list of
// objects. It lets the server handle an LwM2M Send without reading the device's registration or values from disk.
type template struct {
	id           uint64
	size         int
	registration *Registration // see common
	resources    []resource    // nil: not known
	observed     bool          // the registration has observations or attributes, or a history of them
}

// common returns a read-only, possibly partial registration of the device. It avoids a disk read by using a cached copy
// that similar devices share.
//
// Callers may rely only on the tenant, version, objects, awake times, and the state and settings for mapping values.
// Settings.Interval tells only whether the device is under maintenance, by being negative.
func (e *Endpoint) common() *Registration {
	switch {
	case e.whole != nil:
		return e.whole
	case e.template != nil:
		// Shard.appendCommon selects the fields of this partial registration.
		return e.template.registration
	case e.shard.TemplateMissed != nil:
		e.shard.TemplateMissed()
	}
	return e.reg()
}

// These are the names of the device settings that affect how resource values become measurements, events and alarms.
const (
	deviceTimeSetting = "enableResourceLevelTimestamp"
	builtInOffSetting = "disableInternalObjectInstanceActions"
)

const positionFragment = "c8y_Position"

// mappingFragments returns a JSON object with only those settings that affect how resource values become measurements,
// events and alarms. The device's position is reduced to an empty placeholder. It returns "" if there are no such
// settings.
func (s *Settings) mappingFragments() string {
	var kept platform.Fragments
	for _, name := range [...]string{deviceTimeSetting, builtInOffSetting} {
		if s.has(name) {
			kept = kept.With(name, storedFragments(s.Fragments).Get(name))
		}
	}
	if s.has(positionFragment) {
		kept = kept.With(positionFragment, []byte("{}"))
	}
	if kept == nil {
		return ""
	}
	return string(kept.Append(nil))
}

// Template caches the state that this device shares with similar devices, and returns the ID of the cache entry. It
// returns 0 if nothing can be cached.
//
// Call it when evicting the endpoint from memory, after all writes are committed. Supplying the ID through
// Shard.Template saves disk reads at the next load.
func (e *Endpoint) Template() uint64 {
	switch {
	case !e.known || e.failed || e.whole == nil && e.template == nil:
		return 0
	case e.whole == nil && e.values == nil && slices.Equal(e.listed.resources, e.template.resources):
		return e.template.id
	}
	return e.shard.templateOf(e.common(), e.observed(), e.resourceList())
}

func (e *Endpoint) observed() bool {
	if e.whole == nil {
		return e.template.observed
	}
	return e.whole.observed()
}

func (r *Registration) observed() bool {
	return len(r.Observations)+len(r.Attributes) > 0 || r.history() != nil
}

// templateFollowsProtocols reports whether cached data proves that a change of the tenant's device types or defaults
// does not affect this device. If it returns false, the caller must check the full registration.
func (e *Endpoint) templateFollowsProtocols(now time.Time, fx *Effects) bool {
	r := e.common()
	if e.whole != nil || e.template.observed || e.at.Updating || e.at.Restore {
		return false
	}
	window, given := r.window(e.defaults())
	// The device is unaffected if its awake time is unchanged and it has nothing to observe.
	return window == e.at.Window && given == e.at.HasWindow && len(markedResources(e, now, fx)) == 0
}

// templateOf caches a list of resources and the parts of r that similar devices share. It returns the ID of the cache
// entry, or 0 if the entry would be too large.
func (s *Shard) templateOf(r *Registration, observed bool, resources []resource) uint64 {
	s.templates.scratch = appendCommon(s.templates.scratch[:0], r)
	return s.templates.add(s.templates.scratch, observed, resources)
}

// appendCommon encodes the fields of r that similar devices share, such as the tenant and the list of objects, and
// appends them to dst.
func appendCommon(dst []byte, r *Registration) []byte {
	common := Registration{
		Tenant: r.Tenant, Version: r.Version, Objects: r.Objects, Mapped: r.Mapped,
		HasAwake: r.HasAwake, AwakeTime: r.AwakeTime,
		Settings: Settings{
			Format: lwm2m.FormatNone, Fragments: r.Settings.mappingFragments(),
			HasAwake: r.Settings.HasAwake, AwakeTime: r.Settings.AwakeTime,
		},
	}
	if r.Settings.Interval < 0 {
		common.Settings.Interval = -1
	}
	b := common.Append(dst)
	if r.learned != nil {
		b = section(b, tagOwners, r.learned.owners.Append)
	}
	return section(b, tagUnits, r.StatedUnits().Append)
}

// RememberedTenant looks up a device's tenant in the shard's cache, and reports whether it was found. It never reads
// the store.
func (s *Shard) RememberedTenant(id ids.Endpoint) (tenant string, found bool) {
	if s.Template != nil {
		if t := s.templates.find(s.Template(id)); t != nil {
			return t.registration.Tenant, true
		}
	}
	return "", false
}

// maxTemplateBytes is the size limit for each of the two generations of a shard's cache of shared device state.
const maxTemplateBytes = 256 << 10

// templates caches the state that similar devices share, keyed by a hash of the content. New and used entries go into
// the young generation. When that is full, it replaces the old generation, which evicts the unused entries.
type templates struct {
	young, old map[uint64]*template
	bytes      int    // the total size of young
	scratch    []byte // buffer that templateOf reuses
}

func (t *templates) find(id uint64) *template {
	found := t.young[id]
	if found == nil {
		found = t.old[id]
		if found != nil {
			t.keep(found)
		}
	}
	return found
}

func (t *templates) keep(one *template) {
	if t.young == nil || t.bytes+one.size > maxTemplateBytes {
		t.young, t.old, t.bytes = map[uint64]*template{}, t.young, 0
	}
	t.young[one.id] = one
	t.bytes += one.size
}

// add finds or creates the template for an encoded registration and its resources. It returns the template's ID, or 0
// if the template would be too large.
func (t *templates) add(registration []byte, observed bool, resources []resource) uint64 {
	var hash maphash.Hash
	hash.SetSeed(valueSeed) // the seed is secret, so nobody can craft a collision with another tenant's template
	_, _ = hash.Write(registration)
	maphash.WriteComparable(&hash, [2]bool{observed, resources == nil})
	size := 1024 + 4*len(registration) + 48*len(resources)
	for i := range resources {
		maphash.WriteComparable(&hash, resources[i])
		size += len(resources[i].value.Text())
	}
	id := hash.Sum64()
	if t.find(id) != nil {
		return id
	}
	r, err := ParseRegistration(registration)
	if err != nil || size > maxTemplateBytes/8 {
		return 0
	}
	t.keep(&template{id, size, r, slices.Clone(resources), observed})
	return id
}
