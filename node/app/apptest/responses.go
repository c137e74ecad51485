package apptest

import (
	"cmp"
	"encoding/json"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
)

// Page is a page of a collection whose items have not been decoded.
type Page = platform.Page[json.RawMessage]

// Decode decodes a response into one of the API's structs.
func Decode[T any](body []byte) (v T, err error) {
	err = json.Unmarshal(body, &v)
	return v, err
}

// DecodePage decodes a page of a collection, and checks that its list has the given name.
func DecodePage(body []byte, list string) (Page, error) {
	members, err := Decode[platform.Members](body)
	if err == nil && members[list] == nil {
		return Page{}, fmt.Errorf("apptest: the response has no list %s: %.200s", list, body)
	}
	return Decode[Page](body)
}

// DecodeExternalID decodes the response that shows an external ID.
func DecodeExternalID(body []byte) (platform.ExternalID, error) {
	shown, err := Decode[platform.ExternalIDJSON](body)
	object, badID := ids.ParseObject(shown.Object.ID)
	return platform.ExternalID{Type: shown.Type, ID: shown.ID, Object: object}, cmp.Or(err, badID)
}

// DecodeObject decodes the response that shows a managed object. It omits the object's parents and children.
func DecodeObject(body []byte) (platform.ManagedObject, error) {
	shown, err := Decode[platform.ManagedObjectJSON](body)
	id, badID := ids.ParseObject(shown.ID)
	editable, badFragments := platform.ParseObjectChange(body)
	return platform.ManagedObject{
		ID: id, Type: shown.Type, Name: shown.Name, Owner: shown.Owner,
		Created: shown.Created, Updated: shown.Updated, Fragments: editable.Fragments,
	}, cmp.Or(err, badID, badFragments)
}
