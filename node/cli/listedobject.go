package cli

import (
	"encoding/json"
	"slices"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/attributes"
)

// listedObject is the part of a managed object that lists of devices need. Decoding a whole
// platform.ManagedObjectJSON would take longer than the node needs to list the object.
type listedObject struct {
	raw json.RawMessage // the whole object

	id, name     string
	endpoint     string // "" if the object is not an LwM2M device
	attributes   json.RawMessage
	availability platform.Availability
	registration struct {
		SecurityMode string    `json:"securityMode"`
		Suspended    bool      `json:"suspended"`
		ReplacedAt   time.Time `json:"replacedAt"`
	}

	isStaticGroup, isDynamicGroup bool
	groupQuery                    string // the query that defines a dynamic group
}

// UnmarshalJSON implements json.Unmarshaler. Like platform.DecodeObject, it matches the object's field names exactly,
// and ignores a value of an unexpected type.
func (o *listedObject) UnmarshalJSON(text []byte) error {
	*o = listedObject{raw: slices.Clone(text)}
	decodeMembers(text, func(name []byte) (field any) {
		switch string(name) {
		case "id":
			field = &o.id
		case "name":
			field = &o.name
		case "lwm2mEndpoint":
			field = &o.endpoint
		case attributes.Fragment:
			field = &o.attributes
		case "c8y_Availability":
			field = &o.availability
		case "c8y_LwM2MRegistration":
			field = &o.registration
		case "c8y_DeviceQueryString":
			field = &o.groupQuery
		case staticGroupFragment:
			o.isStaticGroup = true
		case dynamicGroupFragment:
			o.isDynamicGroup = true
		}
		return field
	})
	return nil
}
