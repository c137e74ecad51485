package endpoint

import (
	"hash/maphash"
	"slices"

	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
)

// template is what devices of one kind have in common, as far as a Send needs it. A device that wakes
// with one reads neither its registration nor its last values. Templates are not stored, and never change.
type template struct {
	id           uint64
	size         int
	registration *Registration // see common
	resources    []resource    // nil: not known
	observed     bool          // the registration has observations or attributes, or a history of them
}

// common returns the registration, or one that has only its tenant, version, objects, mapping state,
// owners, awake times, mappingFragments, and the interval -1 under maintenance. It must not be changed.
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

// mappingFragments returns those settings, and an empty position if there is any.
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

// Template returns the ID of a template for the endpoint as it is now. Whoever runs the shard asks
// when all is committed and the endpoint leaves memory, and gives the answer back by Shard.Template.
// 0: the endpoint has nothing to add to what was known when it woke.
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

// templateFollowsProtocols reports that the template shows the registration and the contact to agree with
// the tenant's protocols and defaults: there is nothing to observe, and the awake time is the same.
func (e *Endpoint) templateFollowsProtocols(fx *Effects) bool {
	r := e.common()
	if e.whole != nil || e.template.observed || e.at.Updating || e.at.Restore {
		return false
	}
	window, given := r.window(e.defaults())
	return window == e.at.Window && given == e.at.HasWindow && len(markedResources(e, fx)) == 0
}

// templateOf returns the ID of the template for a registration and resources, 0 if that is too large.
func (s *Shard) templateOf(r *Registration, observed bool, resources []resource) uint64 {
	s.templates.scratch = s.appendCommon(s.templates.scratch[:0], r)
	return s.templates.add(s.templates.scratch, observed, resources)
}

// appendCommon appends the stored form of the part of a registration that belongs to its template.
func (s *Shard) appendCommon(dst []byte, r *Registration) []byte {
	common := Registration{
		Tenant: r.Tenant, Version: r.Version, Objects: r.Objects, Mapped: r.Mapped, HasAwake: r.HasAwake, AwakeTime: r.AwakeTime,
		Settings: Settings{Format: lwm2m.FormatNone, Fragments: r.Settings.mappingFragments(), HasAwake: r.Settings.HasAwake, AwakeTime: r.Settings.AwakeTime},
	}
	if r.Settings.Interval < 0 {
		common.Settings.Interval = -1
	}
	b := common.Append(dst)
	if r.learned != nil && s.Env.level() >= format.Third { // below it, owners end with the stay in memory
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

// maxTemplateBytes bounds each generation of a shard's templates.
const maxTemplateBytes = 256 << 10

// templates are those of a shard, by the hash of their content. One that nobody has used for two
// generations is forgotten.
type templates struct {
	young, old map[uint64]*template
	bytes      int    // of young
	scratch    []byte // of templateOf
}

func (t *templates) find(id uint64) *template {
	found := t.young[id]
	if found == nil {
		if found = t.old[id]; found != nil {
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

// add returns the ID of the template with a stored registration and resources, 0 if that is too large.
func (t *templates) add(registration []byte, observed bool, resources []resource) uint64 {
	var hash maphash.Hash
	hash.SetSeed(valueSeed) // it is secret, so nobody can aim at another tenant's template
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
