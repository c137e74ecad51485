package admin

import (
	"bytes"
	"encoding/json"
	"slices"

	"dormouse/codec/platform"
	"dormouse/node/api/access"
)

// volatileMembers lists the JSON fields that are left out when a change is audited. They either change
// automatically, or change through requests that have their own audit entries.
var volatileMembers = []string{"self", "lastUpdated", "childDevices", "childAssets", "childAdditions", "deviceParents", "assetParents", "additionParents"}

// changedMembers reduces two JSON objects to the fields in which they differ, omitting the
// volatileMembers. If either argument is not a JSON object, both are returned unchanged.
func changedMembers(before, after json.RawMessage) (was, is json.RawMessage) {
	old, oldErr := platform.ParseFragments(before)
	fresh, freshErr := platform.ParseFragments(after)
	if oldErr != nil || freshErr != nil {
		return before, after
	}
	omitted := append([]string(nil), volatileMembers...)
	for _, f := range old {
		if bytes.Equal(f.Raw, fresh.Get(f.Name)) {
			omitted = append(omitted, f.Name)
		}
	}
	return old.Without(omitted...).Append(nil), fresh.Without(omitted...).Append(nil)
}

// auditedBody returns the body as the audit log compares it with the earlier state.
func (a answer) auditedBody() json.RawMessage {
	if !a.hasNewKey {
		return a.body
	}
	members, _ := platform.ParseFragments(a.body) // a device's configuration is an object
	return members.With(platform.KeyChangedMember, []byte("true")).Append(nil)
}

// identifyingMembers reduces a JSON object that is too large for an audit entry to the fields that
// identify it, and returns a smaller object unchanged. This way, the audit log shows which device was
// deleted, however large its fragments were.
func identifyingMembers(object json.RawMessage) json.RawMessage {
	members, err := platform.ParseFragments(object)
	if err != nil || access.Shown(object)[0] == '{' { // the object fits into the audit entry
		return object
	}
	names := []string{"id", "name", "type", "lwm2mEndpoint", "endpointId", "c8y_IsDevice", "c8y_IsDeviceGroup", "filter", "changed"}
	return slices.DeleteFunc(members, func(m platform.Fragment) bool { return !slices.Contains(names, m.Name) }).Append(nil)
}
