package admin

import (
	"cmp"
	"encoding/hex"
	"net/http"
	"slices"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/domain/devicetype"
	"dormouse/internal/domain/reading"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

var (
	tryValueSchema = schemaOf[api.TryValue]("TryValue", notes{
		"value":  "The payload in hexadecimal. If omitted, the device's last known value is used, which requires the permission data:read.",
		"device": "The ID of a device.",
		"resourcePath": "The resource whose last known value is decoded. If both this field and value are omitted, the test uses the " +
			"device's newest value that is mapped to this decoder, or else its newest opaque value.",
		"time":   "The time that the script receives as recvTime. The default is the time of the device's value, or else the current time.",
		"script": "A script to run instead of the decoder's stored script.",
		"fPort":  "The fPort to use instead of the decoder's stored fPort.",
		"output": "The output definition to use instead of the decoder's stored definition. {} selects the default output.",
		"name":   "The name of a decoder that is not saved yet. The name is the default type of the decoder's measurements.",
	}).require()
	decoderTriedSchema = schemaOf[api.DecoderTrial]("DecoderTried", notes{
		"duration":     "The duration of the test, in milliseconds.",
		"failure":      "The reason why the decoder's result would not be stored.",
		"value":        "The payload that was decoded, in hexadecimal.",
		"resourcePath": "The path of the device's last known value, if that value was used as the payload.",
		"time":         "The time of the device's last known value, if that value was used as the payload.",
		"result":       "The value that the script returned.",
		"answer":       "The data that would be stored, in the response format of a decoder service.",
		"log":          "The beginning of the script's console output.",
		"fields":       "Shows how each field of the decoded result would be stored.",
		"fields.name":  "The name of the field as used in output and in alarm rules, such as log[].litres.",
		"fields.value": "The field's first value as JSON, truncated if it is long.",
		"fields.count": "The number of values that the field has.",

		"proposedOutput": "A suggested output definition: the tested definition, extended to also store readings in " +
			"arrays, numbers with a unit, and states. Omitted if there is nothing to add.",
	})
)

// tryDecoder decodes a test payload without storing anything. It uses the decoder named in the request
// path or, if the path names none, the script in the request body.
func (s *site) tryDecoder(w http.ResponseWriter, r *http.Request) (answer, error) {
	var v api.TryValue
	members, err := readJSON(w, r, &v)
	if err == nil {
		err = refuseUnknownMembers(members, "value device resourcePath time script fPort output name", "keepDays")
	}
	if err != nil {
		return answer{}, err
	}
	name := r.PathValue("decoder")
	inNode := name == "" || v.Script != nil || s.runsInNode(r, name)
	var t api.DecoderTrial
	switch value := members.Get("value"); {
	case name == "" && v.Script == nil:
		return answer{}, api.RefuseField(api.ErrUnprocessable, "script", "a script is required to test a decoder that is not saved.")
	case v.Value != "" || string(value) == `""`:
	case v.Device != "":
		last, err := s.findLastPayload(r, cmp.Or(name, v.Name), v.Device, v.Path)
		if err != nil {
			return answer{}, err
		}
		t.Path = last.Path.String()
		t.Time = timeOfValue(last).UTC()
		v.Value = hex.EncodeToString(devicetype.Payload(last.Value))
		v.Path = t.Path
		v.Time = cmp.Or(v.Time, t.Time)
	case inNode: // an HTTP service is called with an empty payload instead
		return answer{}, api.RefuseField(api.ErrUnprocessable, "value", "specify the payload in hexadecimal, or a device whose last known value should be decoded.")
	}
	t.Tried, err = s.Decoders.TryDecoder(r.Context(), callerOf(r).Tenant, name, v)
	return jsonAnswer("", t, err)
}

// findLastPayload picks a value that a device has reported, as input for testing a decoder. It returns the
// newest of the device's last known values at the given resource path. If path is empty, it chooses among the
// resources that are mapped to the decoder or, failing that, among the opaque (binary) resources. It never
// returns the value of a secret resource.
func (s *site) findLastPayload(r *http.Request, decoder, device, path string) (none platform.LastValue, err error) {
	if err := callerOf(r).Must(access.DataRead); err != nil {
		return none, err
	}
	var below lwm2m.Path
	if path != "" {
		below, err = lwm2m.ParsePath(path)
		if err != nil || below.Len() < 3 {
			return none, api.RefuseField(api.ErrUnprocessable, "resourcePath", "%.40q is not a valid resource path. Use a path such as /3303/0/5700.", path)
		}
	}
	definitions := s.definitionsOf(callerOf(r))
	if definitions.Secret(below) {
		return none, api.RefuseField(api.ErrUnprocessable, "resourcePath", "%s contains a secret, so its value cannot be used to test a decoder.", below)
	}
	values, err := s.readLastValues(r, device, below)
	if err != nil {
		return none, err
	}
	values = slices.DeleteFunc(values, func(v platform.LastValue) bool { return v.Value.Kind() == lwm2m.KindNone || definitions.Secret(v.Path) })
	if path == "" {
		values, err = s.choosePayloads(r, decoder, values)
	}
	switch {
	case err != nil:
		return none, err
	case len(values) > 0:
		slices.Reverse(values) // for equal times, the highest instance counts as the newest
		return slices.MaxFunc(values, func(a, b platform.LastValue) int { return timeOfValue(a).Compare(timeOfValue(b)) }), nil
	case path != "":
		return none, api.RefuseField(api.ErrUnprocessable, "resourcePath", "the device has not reported a value for %s yet.", below)
	}
	return none, api.RefuseField(api.ErrUnprocessable, "device", "there is no payload to test the decoder with, because the device has not yet reported an opaque value or a value that is "+
		"mapped to this decoder. Specify a resource path or a payload.")
}

// readLastValues returns all last known values of a device below the given path. It returns ErrNotFound
// for a device of another tenant.
func (s *site) readLastValues(r *http.Request, device string, below lwm2m.Path) (all []platform.LastValue, err error) {
	id, err := ids.ParseObject(device)
	if err != nil {
		return nil, api.Refuse(api.ErrNotFound, "There is no device with ID %.40q.", device)
	}
	for page := (api.Page{Size: platform.MaxPageSize}); ; {
		list, err := s.in(r).Values(r.Context(), id, below, page)
		all = append(all, list.Items...)
		page.Cursor = list.Cursor
		if err != nil || page.Cursor == "" || len(list.Items) < page.Size {
			return all, err
		}
	}
}

// choosePayloads returns the values whose resources are mapped to the named decoder. If there are no
// such values, it returns the non-empty opaque values.
func (s *site) choosePayloads(r *http.Request, decoder string, values []platform.LastValue) (mapped []platform.LastValue, err error) {
	mappings, err := s.findDecoderMappings(r, decoder)
	if err != nil {
		return nil, err
	}
	var opaque []platform.LastValue
	for _, v := range values {
		if slices.ContainsFunc(mappings, func(m api.MappedResource) bool { return m.Object == v.Path.Object() && m.Resource == v.Path.Resource() }) {
			mapped = append(mapped, v)
		} else if v.Value.Kind() == lwm2m.KindOpaque && v.Value.Text() != "" {
			opaque = append(opaque, v)
		}
	}
	if mapped == nil {
		return opaque, nil
	}
	return mapped, nil
}

// timeOfValue returns the timestamp that the device reported for a value, if that timestamp can be
// trusted. Otherwise it returns the time at which the server received the value.
func timeOfValue(v platform.LastValue) time.Time {
	if !v.Device.IsZero() && reading.Trusted(v.Device, v.Time) {
		return v.Device
	}
	return v.Time
}
