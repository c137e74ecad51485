package endpoint

import (
	"bytes"
	"maps"
	"slices"
	"time"

	"dormouse/actors/decoding"
	"dormouse/codec/format"
	"dormouse/codec/lwm2m"
	"dormouse/codec/mapping"
	"dormouse/codec/protocol"
	"dormouse/codec/wire"
	"dormouse/codec/words"
	"dormouse/internal/domain/devicetexts"
	"dormouse/internal/domain/dropped"
)

// notDecodedYet is the type of the event for a payload that arrives before the device's model is known.
const notDecodedYet = "dormouse_NotDecodedYet"

// decoderChoice decides which of a mapping's decoders get the payloads of one message.
//
// A new device often sends its first payload before the server has read its model. A filter that asks for the model
// cannot be evaluated then. Such a payload is held (see decoding.Room.Hold) until the model arrives. If a limit makes
// that impossible, the tenant is told of the loss. decode_skipped.go deals with devices that seem to have no model.
type decoderChoice struct {
	e      *Endpoint
	fx     *Effects
	device *words.Device // nil until a filter needs it
	lost   int           // the number of payloads that could not be held

	holdsLonger bool // payloads are held even if the server is not trying to read the model
}

// chooseDecoders applies the decoders' device filters to the decoding jobs in out. It removes the jobs whose decoder
// does not select this device, and sets aside the payloads whose filter needs the device's model while that is still
// unknown. Once the model is known, it adds jobs for the payloads that were set aside earlier.
//
// fragmentsBefore holds the device's fragments from before the current message.
func chooseDecoders(
	e *Endpoint, arrival time.Time, out *mapping.Result, fragmentsBefore string, from *origin, fx *Effects,
) {
	if len(out.Jobs)+len(out.Changes) == 0 && from.cause != mapping.Surveyed || e.shard.Env.level() < format.Fifth {
		return
	}
	c := decoderChoice{e: e, fx: fx}
	if !e.at.Unread && e.protocols().HasDeviceFilters() && len(c.skips()) == 0 {
		var err error
		c.holdsLonger, err = e.shard.Decoding().MayHoldLonger(arrival, e.common().Tenant, e.id.Object(), len(out.Jobs))
		c.failOn(err)
	}
	earlier, heldPaths := c.releaseHeld(arrival)
	var undecided []mapping.Job
	out.Jobs = slices.DeleteFunc(out.Jobs, func(j mapping.Job) bool {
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
		out.Events = append(out.Events, mapping.Event{
			Time: mapping.Time{At: arrival}, Path: p, Type: notDecodedYet,
			Text: "A payload of " + p.String() + " arrived before the device reported its model, " +
				"which a decoder's filter needs. " +
				"The payload is kept, and is decoded when the model is known.",
		})
	}
	var recovered []mapping.Job
	if e.common().Settings.Fragments != fragmentsBefore && e.protocols().HasDeviceFilters() {
		before := devicetexts.Describe([]byte(e.reg().Name), []byte(fragmentsBefore))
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

// isUndecided reports whether a payload must wait because the filter of the decoder action a depends on the device's
// model, which is still unknown. If the filter also matches a device without a model, as the negation -hw:A does, the
// payload waits only while the server is still trying to read the model.
func (c *decoderChoice) isUndecided(m *protocol.Mapping, a *protocol.Action) bool {
	return a.Filter != "" && lacksModel(m.FilterOf(a), c.describe(m)) &&
		(c.e.at.Unread || c.holdsLonger && !c.selects(m, a))
}

func (c *decoderChoice) selects(m *protocol.Mapping, a *protocol.Action) bool {
	return a.Filter == "" || m.Selects(a, c.describe(m))
}

// holdAll stores the payloads of the jobs until the device's model is known. A payload that goes to several decoders is
// stored only once, which requires its jobs to be adjacent in the slice.
func (c *decoderChoice) holdAll(arrival time.Time, jobs []mapping.Job) {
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

func isSamePayload(a, b *mapping.Job) bool {
	return a.Path == b.Path && a.At.Equal(b.At) && a.Old == b.Old && bytes.Equal(a.Bytes, b.Bytes)
}

func (c *decoderChoice) hold(arrival time.Time, decoders []string, j *decoding.Job) {
	lost, err := c.e.shard.Decoding().Hold(arrival, c.e.common().Tenant, decoders, j, &c.fx.Batch)
	c.lost += lost
	c.failOn(err)
}

// failOn fails the event if err is not nil. The shard then counts its jobs again, because the event's writes are
// discarded.
func (c *decoderChoice) failOn(err error) {
	c.fx.Fail(err)
	c.e.shard.ForgetLost(err)
}

// releaseHeld evaluates the decoders' filters again for the payloads that are waiting for the device's model. It
// returns a job for each payload and decoder whose filter now selects the device, oldest first. A payload keeps waiting
// for the filters that still cannot be evaluated. paths lists the resources of all payloads that were waiting before
// the call.
func (c *decoderChoice) releaseHeld(arrival time.Time) (jobs []mapping.Job, paths []lwm2m.Path) {
	room := c.e.shard.Decoding()
	device := c.e.id.Object()
	held, err := room.Held(device)
	c.failOn(err)
	if len(held) > 0 {
		c.fx.Replies = append(c.fx.Replies, c.e.shard.ForgetLost)
	}
	unmapped := 0 // payloads that no decoder gets, although one that has left the mapping might have wanted them
	for _, h := range held {
		if !slices.Contains(paths, h.Path) {
			paths = append(paths, h.Path)
		}
		m := mappingAt(c.e, h.Path)
		decoders := h.Decoders()
		var undecided, selected []string
		for _, name := range decoders {
			switch a := m.Decoder(name); {
			case a == nil: // the decoder was taken out of the mapping
			case c.isUndecided(m, a):
				undecided = append(undecided, name)
			case c.selectsOrSkips(m, a, h.Path):
				selected = append(selected, name)
			}
		}
		if len(undecided) == len(decoders) {
			continue
		}
		j, found, err := room.Release(device, h, &c.fx.Batch)
		c.failOn(err)
		if !found {
			continue
		}
		for _, name := range selected {
			jobs = append(jobs, mapping.Job{
				Time: mapping.Time{At: j.At}, Path: j.Path, Decoder: name, Bytes: j.Value, Old: j.Old,
			})
		}
		isUnmapped := func(name string) bool { return m.Decoder(name) == nil }
		if len(undecided) > 0 {
			c.hold(arrival, undecided, &j)
		} else if len(selected) == 0 && slices.ContainsFunc(decoders, isUnmapped) {
			unmapped++
		}
	}
	if unmapped > 0 {
		lost := dropped.Work{Payloads: unmapped}
		noteDropped(c.e, arrival, c.e.common().Tenant, dropped.DecoderUnmapped, lost, &c.fx.Batch)
	}
	return jobs, paths
}

// lacksModel reports whether the filter s tests the hardware model, hardware revision or firmware version, and none of
// the tested properties is known for the device d.
func lacksModel(s *words.Search, d *words.Device) (lacks bool) {
	model := map[words.Key]string{words.Hardware: d.Hardware, words.Revision: d.Revision, words.Firmware: d.Firmware}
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

var noMapping = new(protocol.Mapping)

func mappingAt(e *Endpoint, p lwm2m.Path) *protocol.Mapping {
	if r := e.protocols().Resource(p, e.versionOf(p.Object())); r != nil && r.Mapping != nil {
		return r.Mapping
	}
	return noMapping
}

// describe returns the properties of the device against which the decoder filters of m are evaluated. The result is
// cached, and the device's groups are loaded only if m refers to groups.
func (c *decoderChoice) describe(m *protocol.Mapping) *words.Device {
	subject := judgedDevice{e: c.e, fx: c.fx}
	if c.device == nil {
		c.device = new(devicetexts.Describe(subject.ManagedObject()))
	}
	if len(m.Groups) > 0 && c.device.Groups == nil {
		c.device.Groups = append(c.device.Groups, subject.Groups()...)
	}
	return c.device
}

// jobsOfLastValues returns decoding jobs for the last known values that were not decoded only because the device's
// model was unknown. The argument before describes the device before the current message. Resources in heldPaths are
// skipped, because their payloads were stored and releaseHeld creates their jobs.
func (c *decoderChoice) jobsOfLastValues(before *words.Device, heldPaths []lwm2m.Path) (jobs []mapping.Job) {
	if !c.e.readValues() {
		c.fx.Fail(errValues)
	}
	for _, p := range slices.SortedFunc(maps.Keys(c.e.values), lwm2m.Path.Compare) {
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
			before.Groups = c.device.Groups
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

func (c *decoderChoice) jobOfLastValue(p lwm2m.Path, a *protocol.Action) (j mapping.Job, found bool) {
	record, found, err := c.e.shard.state().Get(c.e.shard.ID, wire.ClassValue, wire.ValueKey(c.e.id, p), nil)
	c.fx.Fail(err)
	last, malformed := ParseLastValue(record)
	j = mapping.Job{Time: mapping.Time{At: last.Time()}, Path: p, Decoder: a.Decoder, Bytes: mapping.Payload(last.Value)}
	return j, found && malformed == nil && (len(j.Bytes) > 0 || a.DecodeEmpty)
}
