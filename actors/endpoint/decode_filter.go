package endpoint

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/dropped"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/search"
)

// notDecodedYet is the type of the event for a payload that arrives before the device's model is known.
const notDecodedYet = "dormouse_NotDecodedYet"

// decoderChoice decides which decoders receive the payloads of one device message.
//
// A decoder can be restricted to certain device models, but a new device often sends data before its model is known.
// Such payloads are stored until the model arrives. If a limit prevents that, the loss is reported to the tenant.
type decoderChoice struct {
	e      *Endpoint
	fx     *Effects
	device *search.Device // nil until a filter needs it
	lost   int            // the number of payloads that could not be held

	holdsLonger bool // payloads are held even if the server is not trying to read the model
}

// chooseDecoders removes from out.Jobs the payloads whose decoder does not apply to this device. If that depends on a
// device model that is still unknown, the payload is stored, and a later call adds it back. fragmentsBefore holds the
// device's JSON properties from before the current message.
func chooseDecoders(
	e *Endpoint, arrival time.Time, out *devicetype.MappingResult, fragmentsBefore string, from *origin, fx *Effects,
) {
	if len(out.Jobs)+len(out.Changes) == 0 && from.cause != devicetype.Surveyed {
		return
	}
	c := decoderChoice{e: e, fx: fx}
	if !e.at.Unread && e.protocols().HasDeviceFilters() && len(c.skips()) == 0 {
		var err error
		c.holdsLonger, err = e.shard.Decoding().MayHoldLonger(e.common().Tenant, len(out.Jobs))
		c.failOn(err)
	}
	earlier, heldPaths := c.releaseHeld(arrival)
	var undecided []devicetype.DecoderJob
	out.Jobs = slices.DeleteFunc(out.Jobs, func(j devicetype.DecoderJob) bool {
		m := mappingAt(e, j.Path)
		a := m.Decoder(j.Decoder)
		switch {
		case a == nil: // the mapping has just changed
			return false
		case len(j.Bytes) == 0 && !a.DecodeEmpty:
			return true
		case c.isUndecided(m, a):
			undecided = append(undecided, j)
			return true
		}
		return !c.selectsOrSkips(m, a, j.Path)
	})
	if len(undecided) > 0 {
		c.holdAll(arrival, undecided)
	}
	if len(undecided) > 0 && (e.at.Unread || len(heldPaths) == 0) { // a device that may have no model gets only one event
		p := undecided[len(undecided)-1].Path
		out.Events = append(out.Events, devicetype.MappedEvent{
			Time: devicetype.Time{At: arrival}, Path: p, Type: notDecodedYet,
			Text: "A payload of " + p.String() + " arrived before the device reported its model, " +
				"which a decoder's filter needs. " +
				"The payload is kept, and is decoded when the model is known.",
		})
	}
	var recovered []devicetype.DecoderJob
	if e.common().Settings.Fragments != fragmentsBefore && e.protocols().HasDeviceFilters() {
		before := search.DescribeDevice([]byte(e.reg().Name), []byte(fragmentsBefore))
		recovered = c.jobsOfLastValues(&before, heldPaths)
	}
	if e.protocols().HasDeviceFilters() {
		c.settleSkips(recovered)
	}
	if c.lost > 0 {
		noteDropped(e, arrival, e.common().Tenant, dropped.ModelUnknown, dropped.Work{Payloads: c.lost}, &fx.Batch)
	}
	earlier = append(earlier, recovered...)
	if len(earlier) > 0 {
		out.Jobs = append(earlier, out.Jobs...)
	}
}

// isUndecided reports whether a payload must wait because its decoder is restricted by device model, and this device's
// model is still unknown.
func (c *decoderChoice) isUndecided(m *devicetype.Mapping, a *devicetype.Action) bool {
	// If the filter also matches a device without a model, as the negation -hw:A does, the payload waits only while the
	// server is still trying to read the model.
	return a.Filter != "" && lacksModel(m.FilterOf(a), c.describe(m)) &&
		(c.e.at.Unread || c.holdsLonger && !c.selects(m, a))
}

func (c *decoderChoice) selects(m *devicetype.Mapping, a *devicetype.Action) bool {
	return a.Filter == "" || m.Selects(a, c.describe(m))
}

// holdAll stores the payloads of the jobs until the device's model is known. A payload that goes to several decoders is
// stored only once, which requires its jobs to be adjacent in the slice.
func (c *decoderChoice) holdAll(arrival time.Time, jobs []devicetype.DecoderJob) {
	c.fx.Replies = append(c.fx.Replies, c.e.shard.ForgetLost)
	for len(jobs) > 0 {
		first := jobs[0]
		var decoders []string
		for len(jobs) > 0 && isSamePayload(&jobs[0], &first) && !slices.Contains(decoders, jobs[0].Decoder) {
			decoders = append(decoders, jobs[0].Decoder)
			jobs = jobs[1:]
		}
		c.hold(arrival, decoders, &decoding.Job{
			Device: c.e.id.Object(), Path: first.Path, At: first.At, Value: first.Bytes, Old: first.Old,
		})
	}
}

func isSamePayload(a, b *devicetype.DecoderJob) bool {
	return a.Path == b.Path && a.At.Equal(b.At) && a.Old == b.Old && bytes.Equal(a.Bytes, b.Bytes)
}

// hold stores a payload for some of its mapping's decoders. It notes the others, so that they are never taken for successors.
func (c *decoderChoice) hold(arrival time.Time, decoders []string, j *decoding.Job) {
	audience := decoding.Audience{Waiting: decoders, Settled: decodersExcept(mappingAt(c.e, j.Path), decoders)}
	j.HeldSince = c.e.shard.heldSince(j.HeldSince)
	lost, err := c.e.shard.Decoding().Hold(arrival, c.e.common().Tenant, audience, j, &c.fx.Batch)
	c.lost += lost
	c.failOn(err)
}

// failOn fails the current event if err is not nil. It also invalidates the cached sizes of the decoder queues, because
// the event's writes will be discarded.
func (c *decoderChoice) failOn(err error) {
	c.fx.Fail(err)
	c.e.shard.ForgetLost(err)
}

// releaseHeld returns decoding jobs for the payloads that were waiting for the device's model and can now be decoded,
// oldest first. Payloads whose decoder still cannot be chosen keep waiting, as do those whose decoder has left the mapping
// without a successor. The second result lists the resource paths of all payloads that were waiting before the call.
func (c *decoderChoice) releaseHeld(arrival time.Time) (jobs []devicetype.DecoderJob, paths []lwm2m.Path) {
	room := c.e.shard.Decoding()
	device := c.e.id.Object()
	kinds, err := room.HeldKinds(device)
	c.failOn(err)
	allWait := true
	for _, h := range kinds {
		paths = append(paths, h.Path)
		allWait = allWait && c.keepsWaiting(c.judge(mappingAt(c.e, h.Path), h.Audience()))
	}
	if allWait {
		return nil, paths
	}
	held, err := room.Held(device)
	c.failOn(err)
	c.fx.Replies = append(c.fx.Replies, c.e.shard.ForgetLost)
	unmapped := 0                // payloads that have lost their decoder, and for which there is no space
	var waiting []*decoding.Held // one of each kind of payload that keeps waiting for all of its decoders
	for i := range held {
		h := held[i]
		if slices.ContainsFunc(waiting, held[i].IsLike) {
			continue
		}
		m := mappingAt(c.e, h.Path)
		v := c.judge(m, h.Audience())
		if c.keepsWaiting(v) {
			waiting = append(waiting, &held[i])
			continue
		}
		j, found, err := room.Release(device, h, &c.fx.Batch)
		c.failOn(err)
		if !found {
			continue
		}
		for _, a := range v.decided {
			if (len(j.Value) > 0 || a.DecodeEmpty) && c.selectsOrSkips(m, a, h.Path) {
				jobs = append(jobs, devicetype.DecoderJob{
					Time: devicetype.Time{At: j.At}, Path: j.Path, Decoder: a.Decoder, Bytes: j.Value, Old: j.Old,
					HeldSince: j.HeldSince,
				})
			}
		}
		if len(v.undecided) > 0 {
			c.hold(arrival, v.undecided, &j)
		} else if v.hasLostDecoder && !v.isSelected {
			unmapped++
		}
	}
	if unmapped > 0 {
		lost := dropped.Work{Payloads: unmapped}
		noteDropped(c.e, arrival, c.e.common().Tenant, dropped.DecoderUnmapped, lost, &c.fx.Batch)
	}
	return jobs, paths
}

// heldVerdict says what the current mapping does with a held payload.
type heldVerdict struct {
	undecided      []string             // the decoders whose filters still need the model
	decided        []*devicetype.Action // the other decoders
	isSelected     bool                 // one of the decided decoders applies to the device
	hasLostDecoder bool                 // a decoder that the payload was waiting for has left the mapping
}

// judge applies a mapping to a held payload. If one of the payload's decoders has left the mapping, those that have joined it
// in the meantime take its place.
func (c *decoderChoice) judge(m *devicetype.Mapping, audience decoding.Audience) (v heldVerdict) {
	decoders := audience.Waiting
	v.hasLostDecoder = slices.ContainsFunc(decoders, func(name string) bool { return m.Decoder(name) == nil })
	if v.hasLostDecoder {
		decoders = decodersExcept(m, audience.Settled)
	}
	for _, name := range decoders {
		a := m.Decoder(name)
		if c.isUndecided(m, a) {
			v.undecided = append(v.undecided, name)
			continue
		}
		v.decided = append(v.decided, a)
		v.isSelected = v.isSelected || c.selects(m, a)
	}
	return v
}

// keepsWaiting reports whether a held payload stays as it is. One that has lost its decoder waits until another decoder takes
// it, as long as the tenant has space to spare.
func (c *decoderChoice) keepsWaiting(v heldVerdict) bool {
	if !v.hasLostDecoder || v.isSelected {
		return len(v.decided) == 0
	}
	hasSpace, err := c.e.shard.Decoding().MayHoldLonger(c.e.common().Tenant, 0)
	c.failOn(err)
	return hasSpace || len(v.undecided) > 0
}

// decodersExcept returns the names of a mapping's decoders that are not in a list.
func decodersExcept(m *devicetype.Mapping, except []string) (names []string) {
	for _, a := range m.Actions {
		if a.Decoder != "" && !slices.Contains(except, a.Decoder) && !slices.Contains(names, a.Decoder) {
			names = append(names, a.Decoder)
		}
	}
	return names
}

// lacksModel reports whether the filter s needs model information that is entirely unknown for the device d. Model
// information means the hardware model, the hardware revision or the firmware version.
func lacksModel(s *search.Search, d *search.Device) (lacks bool) {
	model := map[search.Key]string{search.Hardware: d.Hardware, search.Revision: d.Revision, search.Firmware: d.Firmware}
	for key, text := range model {
		if s != nil && s.Needs().Has(key) {
			lacks = true
			if text != "" {
				return false
			}
		}
	}
	return lacks
}

var noMapping = new(devicetype.Mapping)

func mappingAt(e *Endpoint, p lwm2m.Path) *devicetype.Mapping {
	if r := e.protocols().Resource(p, e.versionOf(p.Object())); r != nil && r.Mapping != nil {
		return r.Mapping
	}
	return noMapping
}

// describe returns the device properties, such as model and firmware version, that decide which decoders apply. The
// result is cached. The device's groups are loaded only if the mapping m refers to groups.
func (c *decoderChoice) describe(m *devicetype.Mapping) *search.Device {
	subject := judgedDevice{e: c.e, fx: c.fx}
	if c.device == nil {
		c.device = new(search.Describe(subject, 1<<search.Free))
	}
	if len(m.Groups) > 0 && c.device.Groups == nil {
		c.device.Groups = append(c.device.Groups, subject.Groups()...)
	}
	return c.device
}

// jobsOfLastValues returns decoding jobs for stored resource values that were skipped only because the device's model
// was unknown. `before` describes the device as it was before the current message. Resources in heldPaths are left out.
func (c *decoderChoice) jobsOfLastValues(before *search.Device, heldPaths []lwm2m.Path) (jobs []devicetype.DecoderJob) {
	if !c.e.readValues() {
		c.fx.Fail(errValues)
	}
	for _, p := range slices.SortedFunc(maps.Keys(c.e.values), lwm2m.Path.Compare) {
		// The payloads of these resources were stored, and releaseHeld creates their jobs.
		if slices.Contains(heldPaths, p) {
			continue
		}
		m := mappingAt(c.e, p)
		for i := range m.Actions {
			a := &m.Actions[i]
			if !lacksModel(m.FilterOf(a), before) || lacksModel(m.FilterOf(a), c.describe(m)) ||
				!m.Selects(a, c.describe(m)) {
				continue
			}
			before.ID = c.device.ID
			before.Groups = c.device.Groups
			before.Predecessors = c.device.Predecessors
			if m.Selects(a, before) {
				continue
			}
			if j, found := c.jobOfLastValue(p, a); found {
				jobs = append(jobs, j)
			}
		}
	}
	return jobs
}

func (c *decoderChoice) jobOfLastValue(p lwm2m.Path, a *devicetype.Action) (j devicetype.DecoderJob, found bool) {
	record, found, err := c.e.shard.state().Get(c.e.shard.ID, wire.ClassValue, wire.ValueKey(c.e.id, p), nil)
	c.fx.Fail(err)
	last, malformed := ParseLastValue(record)
	j = devicetype.DecoderJob{
		Time: devicetype.Time{At: last.Time()}, Path: p, Decoder: a.Decoder, Bytes: devicetype.Payload(last.Value), HeldSince: last.Received,
	}
	return j, found && malformed == nil && (len(j.Bytes) > 0 || a.DecodeEmpty)
}
