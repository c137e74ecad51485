package platform

import (
	"cmp"
	"encoding/json"
	"net/url"
	"strings"

	"dormouse/codec/ids"
)

// ExternalID is a name that a managed object has in another system, such as
// (c8y_Serial, endpoint) for a device: one of a type leads to one object.
type ExternalID struct {
	Type   string     `json:"type"` // 1 to MaxExternalID bytes, without a slash
	ID     string     `json:"id"`   // 1 to MaxExternalID bytes
	Object ids.Object `json:"object"`
}

// Serial is the type of the external ID that every device has: the name of its
// endpoint.
const Serial = "c8y_Serial"

// MaxExternalID bounds the type and the ID, in bytes; the name of an endpoint fits.
const MaxExternalID = 1024

const (
	// GlobalIDsPath and ExternalIDsPath are where external IDs are found by their
	// object and by themselves.
	GlobalIDsPath   = "/identity/globalIds"
	ExternalIDsPath = "/identity/externalIds"
)

// ExternalIDsAddress is where the external IDs of an object are.
func ExternalIDsAddress(o ids.Object) string {
	return GlobalIDsPath + "/" + o.String() + "/externalIds"
}

// ExternalIDAddress is where an external ID is. The platform's client does not
// escape the two: a slash in an ID arrives as one.
func ExternalIDAddress(kind, id string) string {
	return ExternalIDsPath + "/" + segment(kind) + "/" + segment(id)
}

// segment is text as one segment of a path, and none that a client or server
// would resolve.
func segment(text string) string {
	s := url.PathEscape(text)
	if s == "." || s == ".." {
		s = strings.ReplaceAll(s, ".", "%2E")
	}
	return s
}

// AppendExternalID appends {"self","externalId","type","managedObject":{"id","self"}}.
func AppendExternalID(dst []byte, e *ExternalID, base string) []byte {
	return append(dst, Encode(e.shown(base))...)
}

func (e *ExternalID) shown(base string) ExternalIDJSON {
	return ExternalIDJSON{base + ExternalIDAddress(e.Type, e.ID), e.ID, e.Type, sourceOf(e.Object.String(), base)}
}

// ExternalIDJSON is an external ID as the API shows it. The request that creates one needs only ID and Type.
type ExternalIDJSON struct {
	Self   string `json:"self,omitempty"`
	ID     string `json:"externalId"`
	Type   string `json:"type"`
	Object Source `json:"managedObject,omitzero"`
}

// ExternalIDList holds the external IDs of one managed object.
type ExternalIDList struct {
	Self string           `json:"self"`
	IDs  []ExternalIDJSON `json:"externalIds"`
}

// AppendExternalIDs appends those of an object. They are few, and come without
// pages and statistics.
func AppendExternalIDs(dst []byte, object ids.Object, list []ExternalID, base string) []byte {
	return appendExternalIDs(dst, ExternalIDsAddress(object), list, base)
}

// IdentitySearchPath is the route that looks up many external IDs.
const IdentitySearchPath = "/identity/search"

// ExternalIDSearch is the body of a request to IdentitySearchPath.
type ExternalIDSearch struct {
	IDs []ExternalIDName `json:"externalIds"`
}

// ExternalIDName is an external ID without its managed object.
type ExternalIDName struct {
	Type string `json:"type"`
	ID   string `json:"externalId"`
}

// AppendFoundExternalIDs appends the response to an ExternalIDSearch.
func AppendFoundExternalIDs(dst []byte, list []ExternalID, base string) []byte {
	return appendExternalIDs(dst, IdentitySearchPath, list, base)
}

func appendExternalIDs(dst []byte, path string, list []ExternalID, base string) []byte {
	shown := ExternalIDList{base + path, []ExternalIDJSON{}}
	for _, e := range list {
		shown.IDs = append(shown.IDs, e.shown(base))
	}
	return append(dst, Encode(shown)...)
}

// ParseNewExternalID reads the body of a POST to the external IDs of an object,
// which the body need not name again.
func ParseNewExternalID(body []byte, object ids.Object) (ExternalID, error) {
	r := newReader(body)
	e := ExternalID{ID: r.text("externalId"), Type: r.text("type"), Object: object}
	known := r.fragments.Only("externalId", "type", "managedObject", "self")
	err := cmp.Or(r.err, bounded("externalId", e.ID, MaxExternalID), bounded("type", e.Type, MaxExternalID), known)
	if err != nil {
		return ExternalID{}, err
	}
	inBody, named, err := parseSource(r.fragments.Get("managedObject"), "managedObject")
	switch {
	case err != nil:
		return ExternalID{}, err
	case named && inBody != object:
		return ExternalID{}, wrongShape("managedObject.id %s in the body does not match the ID %s in the URL", inBody, object)
	case strings.Contains(e.Type, "/"):
		return ExternalID{}, wrongShape("the field type must not contain a slash")
	}
	return e, nil
}

// parseSource reads {"id"} or {"self"}, in whose address the ID stands last;
// named is false where there is nothing.
func parseSource(raw json.RawMessage, name string) (id ids.Object, named bool, err error) {
	if raw == nil || isNull(raw) {
		return 0, false, nil
	}
	f, err := ParseFragments(raw)
	if err != nil {
		return 0, false, wrongShape("%s must be an object with an id", Field(name))
	}
	text, err := idText(f)
	if err != nil {
		return 0, false, err
	}
	if text == "" {
		self, err := f.Text("self")
		if err != nil {
			return 0, false, err
		}
		text = self[strings.LastIndexByte(self, '/')+1:]
	}
	if id, err = ids.ParseObject(text); err != nil {
		return 0, false, wrongShape("%s.id %q is not a valid managed object ID", name, text)
	}
	return id, true, nil
}

// idText is the member id, which some clients write as a number.
func idText(f Fragments) (string, error) {
	if raw := f.Get("id"); len(raw) > 0 && raw[0] >= '0' && raw[0] <= '9' {
		return string(raw), nil
	}
	return f.Text("id")
}
