package admin

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"dormouse/actors/command"
	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/model"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/rule"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

// maxTrialDevices is the maximum number of devices in one test of a mapping. It is low because the test
// reads all last known values of each device.
const maxTrialDevices = 10

// tryMapping responds with the records that a resource mapping would produce from a given value and
// from the last known values of devices. It stores nothing.
func (s *site) tryMapping(w http.ResponseWriter, r *http.Request) (answer, error) {
	object, v, err := objectVersion(r)
	if err != nil {
		return answer{}, err
	}
	id, err := pathID(r, "resourceId", "a resource")
	if err != nil {
		return answer{}, err
	}
	body, err := readBody(w, r)
	if err == nil {
		err = onlyFields(body, "mapping", "value", "devices")
	}
	if err != nil {
		return answer{}, err
	}
	var asked api.MappingTrial
	if err := json.Unmarshal(body, &asked); err != nil || len(asked.Devices) > maxTrialDevices {
		return answer{}, api.Refuse(api.ErrUnprocessable, `The request body must have the form {"mapping":{…},"value":"21.5","devices":["ID"]}, with at most %d devices.`, maxTrialDevices)
	}
	p, err := s.Protocols.Protocol(callerOf(r).Tenant, object, v)
	if err != nil {
		return answer{}, err
	}
	t := mappingTrial{object: p.Object, resource: p.Resource(id), now: time.Now()}
	if t.resource == nil {
		return answer{}, api.Refuse(api.ErrNotFound, "Object %d version %s has no resource %d.", object, p.Object.Version, id)
	}
	if t.mapping, err = parseTrialMapping(asked.Mapping, t.resource); err != nil {
		return refuseMapping(err)
	}
	if t.reach, err = s.countDecoderDevices(r, &t, asked.Devices); err != nil {
		return answer{}, err
	}
	values := []api.TriedValue{}
	if asked.Value != nil {
		values = append(values, t.tryText(*asked.Value))
	}
	if len(asked.Devices) > 0 && !callerOf(r).Permissions.Has(access.DataRead) {
		return answer{}, callerOf(r).Must(access.DataRead)
	}
	for _, device := range asked.Devices {
		some, err := s.tryLastValues(r, &t, device)
		if err != nil {
			return answer{}, err
		}
		values = append(values, some...)
	}
	return jsonAnswer("", api.MappingTried{Values: values, Decoders: t.reach}, nil)
}

// countDecoderDevices counts, for each decoder that the mapping under test uses, the devices whose payloads would be
// sent to that decoder. It returns nil if the caller may not read the inventory, or if the node has no
// decoders.
func (s *site) countDecoderDevices(r *http.Request, t *mappingTrial, devices []string) ([]api.DecoderReach, error) {
	if s.Decoders == nil || !callerOf(r).Permissions.Has(access.InventoryRead) {
		return nil, nil
	}
	var asked []ids.Object
	for _, device := range devices {
		if id, err := ids.ParseObject(device); err == nil { // tryLastValues rejects invalid IDs
			asked = append(asked, id)
		}
	}
	return s.Decoders.Reach(r.Context(), callerOf(r).Tenant, t.object.ID, &t.mapping, asked)
}

// parseTrialMapping parses the mapping to be tested for the resource r. If raw is empty or null, it
// returns the resource's current mapping.
func parseTrialMapping(raw json.RawMessage, r *devicetype.Resource) (m devicetype.Mapping, err error) {
	if len(raw) == 0 || string(raw) == "null" {
		if r.Mapping != nil {
			m = *r.Mapping
		}
		return m, nil
	}
	return devicetype.ParseMapping(raw, r.Resource)
}

// refuseMapping returns an error response that lists the validation errors of a mapping in the field
// "faults". It returns any other kind of error unchanged.
func refuseMapping(err error) (answer, error) {
	faults, is := errors.AsType[devicetype.Faults](err)
	if !is {
		return answer{}, err
	}
	list := make([]platform.Remark, len(faults))
	for i, f := range faults {
		list[i] = platform.Remark{Member: f.Member, Text: f.Text}
	}
	return refuseWithFaults(api.Refuse(api.ErrUnprocessable, "%v", faults), list)
}

// refuseWithFaults returns the API's error response for err, with faults added as the JSON field
// "faults".
func refuseWithFaults(err error, faults []platform.Remark) (answer, error) {
	verdict, sentence := api.Judge(err)
	fault := platform.Fault{Error: "lwm2m/" + http.StatusText(verdict.Status), Message: sentence, Info: verdict.Info(), Faults: faults}
	return answer{status: verdict.Status, media: platform.MediaError, body: platform.Encode(fault)}, nil
}

// tryLastValues applies the tested mapping to a device's last known values of the resource, in all
// object instances.
func (s *site) tryLastValues(r *http.Request, t *mappingTrial, device string) (out []api.TriedValue, err error) {
	id, err := ids.ParseObject(device)
	if err != nil {
		return nil, api.Refuse(api.ErrNotFound, "There is no device with ID %.40q.", device)
	}
	all, err := s.in(r).Values(r.Context(), id, lwm2m.Path{}, api.Page{Size: platform.MaxPageSize})
	if err != nil {
		return nil, err
	}
	lastValue := func(p lwm2m.Path) (lwm2m.Value, bool) {
		for i := range all.Items {
			if all.Items[i].Path == p {
				return all.Items[i].Value, true
			}
		}
		return lwm2m.Value{}, false
	}
	var first lwm2m.Path // the lowest instance gets the series name without a suffix
	for i := range all.Items {
		v := &all.Items[i]
		if v.Path.Len() < 3 || v.Path.Object() != t.object.ID || v.Path.Resource() != t.resource.ID {
			continue
		}
		value, err := v.Value.As(t.resource.Type)
		if err != nil {
			value = v.Value // the value was reported under a different object definition
		}
		if len(out) == 0 {
			first = v.Path
		}
		result := t.tryValue(lwm2m.Node{Path: v.Path, Value: value}, first, lastValue, id.String())
		result.Source = device
		result.Path = v.Path.String()
		result.Time = &v.Time
		out = append(out, result)
	}
	return out, nil
}

// mappingTrial applies one resource mapping to test values, without storing anything.
type mappingTrial struct {
	object   *model.Object
	resource *devicetype.Resource
	mapping  devicetype.Mapping
	now      time.Time
	reach    []api.DecoderReach
}

// tryText applies the mapping under test to a value given as text, in the syntax of the device command
// "write". If that command would reject the text, the result's Refused field gives the reason.
func (t *mappingTrial) tryText(text string) api.TriedValue {
	v, err := command.ParseValue(t.resource.Type, text)
	if err != nil {
		quoted, _ := json.Marshal(text) // encoding a string cannot fail
		return api.TriedValue{Value: quoted, Refused: err.Error(), Becomes: []api.MappingEffect{}}
	}
	p := lwm2m.NewPath(t.object.ID, 0, t.resource.ID)
	one := t.tryValue(lwm2m.Node{Path: p, Value: v}, p, nil, "")
	if err := t.mapping.Validation.Check(v, nil); err != nil {
		one.Refused = err.Error()
	}
	return one
}

// tryValue applies the mapping under test to one resource value, and returns the records that would result.
// The argument device is the ID of the device that reported the value; decoders whose device filter excludes
// that device are left out. If device is empty, these filters are ignored.
func (t *mappingTrial) tryValue(n lwm2m.Node, first lwm2m.Path, last rule.Last, device string) api.TriedValue {
	result := devicetype.TryBeside(t.now, t.object, t.mapping, n, first, last)
	for _, reach := range t.reach {
		isSelected := device == "" || reach.Filter == "" || slices.Contains(reach.Selected, device)
		result.Jobs = slices.DeleteFunc(result.Jobs, func(j devicetype.DecoderJob) bool {
			return j.Decoder == reach.Decoder && (!isSelected || len(j.Bytes) == 0 && !t.mapping.Decoder(j.Decoder).DecodeEmpty)
		})
	}
	return api.TriedValue{Value: platform.AppendValue(nil, n.Value), Becomes: describeResult(result)}
}

// describeResult returns the measurements, alarms, events, fragment changes and decoder jobs of a
// mapping result as JSON objects, each with a field "kind".
func describeResult(r *devicetype.MappingResult) []api.MappingEffect {
	list := []api.MappingEffect{}
	for _, m := range r.Measurements {
		for i, s := range m.Shape.Series {
			list = append(list, api.MappingEffect{
				Kind: "MEASUREMENT", Type: m.Shape.Type, Series: s.Fragment + "." + s.Name, Value: m.Values[i].AppendText(nil), Unit: s.Unit,
			})
		}
	}
	for _, a := range r.Alarms {
		list = append(list, api.MappingEffect{Kind: "ALARM", Type: a.Type, Severity: a.Severity, Status: a.Status, Text: other(&a.Text, "")})
	}
	for _, e := range r.Events {
		list = append(list, api.MappingEffect{Kind: "EVENT", Type: e.Type, Text: &e.Text})
	}
	for _, c := range r.Changes {
		list = append(list, api.MappingEffect{Kind: "FRAGMENT", Fragment: c.Fragment, Member: c.Member, Value: platform.Encode(json.RawMessage(c.Raw))})
	}
	for _, j := range r.Jobs {
		list = append(list, api.MappingEffect{Kind: "DECODER", Decoder: j.Decoder, Bytes: j.Bytes})
	}
	return list
}
