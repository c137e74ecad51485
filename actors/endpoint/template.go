package endpoint

import (
	"hash/maphash"
	"slices"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// template holds the data that similar devices share, as far as it is needed to handle a Send. An endpoint that is
// loaded with a template reads neither its registration record nor its last values from the store. Templates are
// immutable and exist only in memory.
type template struct {
	id           uint64
	size         int
	registration *Registration // see common
	resources    []resource    // nil: not known
	observed     bool          // the registration has observations or attributes, or a history of them
}

// common returns the registration for callers that need only the fields that similar devices share. It avoids reading
// the store by returning the partial registration of the endpoint's template, unless the full one is loaded or there is
// no template. The caller must not modify the result.
//
// The partial registration has only the tenant, version, objects, mapping state, owners, awake times and
// mappingFragments. Its Settings.Interval is -1 under maintenance, and 0 otherwise.
func (e *Endpoint) common() *Registration {
	switch {
	case e.whole != nil:
		return e.whole
	case e.template != nil:
		return e.template.registration
	case e.shard.TemplateMissed != nil:
		e.shard.TemplateMissed()
	}
	return e.reg()
}

// Settings that decide how values are mapped.
const (
	deviceTimeSetting = "enableResourceLevelTimestamp"
	builtInOffSetting = "disableInternalObjectInstanceActions"
)

const positionFragment = "c8y_Position"

// mappingFragments returns, as a JSON object, the fragments that affect how values are mapped: deviceTimeSetting,
// builtInOffSetting, and an empty placeholder for the device's position. It returns "" if the device has none of them.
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

// Template returns the ID of a cached template that matches the endpoint's current state, so that the endpoint can
// later be loaded with fewer disk reads. It returns 0 if it has no template to offer, for example because the
// registration was never loaded.
//
// The shell calls it when it evicts the endpoint from memory, after all writes are committed, and supplies the ID
// through Shard.Template at the next load.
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

// templateFollowsProtocols reports whether a change of the tenant's device types or defaults certainly requires no
// action for this device: it has nothing to observe, and its awake time is unchanged. It decides from the cached
// template, so that the caller can avoid loading the registration. A false result means that the full check is needed.
func (e *Endpoint) templateFollowsProtocols(now time.Time, fx *Effects) bool {
	r := e.common()
	if e.whole != nil || e.template.observed || e.at.Updating || e.at.Restore {
		return false
	}
	window, given := r.window(e.defaults())
	return window == e.at.Window && given == e.at.HasWindow && len(markedResources(e, now, fx)) == 0
}

// templateOf returns the ID of the template for a registration and its resources, or 0 if the
// template would be too large.
func (s *Shard) templateOf(r *Registration, observed bool, resources []resource) uint64 {
	s.templates.scratch = s.appendCommon(s.templates.scratch[:0], r)
	return s.templates.add(s.templates.scratch, observed, resources)
}

// appendCommon appends the stored form of the part of a registration that belongs to its template.
func (s *Shard) appendCommon(dst []byte, r *Registration) []byte {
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
	// Below format level 3, the owners are forgotten when the endpoint is evicted from memory.
	if r.learned != nil && s.Env.level() >= format.Third {
		b = section(b, tagOwners, r.learned.owners.Append)
	}
	return b
}

// RememberedTenant returns the tenant of an endpoint that has a template. It reads nothing from the store.
func (s *Shard) RememberedTenant(id ids.Endpoint) (tenant string, found bool) {
	if s.Template != nil {
		if t := s.templates.find(s.Template(id)); t != nil {
			return t.registration.Tenant, true
		}
	}
	return "", false
}

// maxTemplateBytes limits the size of each generation of a shard's templates.
const maxTemplateBytes = 256 << 10

// templates is a shard's cache of templates, keyed by the hash of their content. A template that has not been used for
// two generations is dropped.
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
