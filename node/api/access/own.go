package access

import (
	"encoding/json"

	"dormouse/codec/wire"
)

// Own is a client-defined JSON object, such as the settings of a web page, that is stored with a
// record. The server does not interpret it. The empty string means that there is no object.
type Own string

// MaxOwn is the maximum size of an Own object in bytes. The size is limited because every node holds
// all of these objects.
const MaxOwn = 64 << 10

// MarshalJSON returns the JSON object unchanged, or null if o is empty.
func (o Own) MarshalJSON() ([]byte, error) {
	if o == "" {
		return []byte("null"), nil
	}
	return []byte(o), nil
}

// UnmarshalJSON stores any JSON value in o without validating it; null makes o empty. Call Check before
// the value is saved.
func (o *Own) UnmarshalJSON(b []byte) error {
	*o = Own(b)
	if string(b) == "null" {
		*o = ""
	}
	return nil
}

// Check returns an error that wraps ErrInvalid if o exceeds MaxOwn or is not a JSON object. An empty o is
// valid. The error message uses the argument field as the name of the value.
func (o Own) Check(field string) error {
	switch {
	case o == "":
		return nil
	case len(o) > MaxOwn:
		return invalid("%s has %d bytes, but the limit is %d", field, len(o), MaxOwn)
	case o[0] != '{' || !json.Valid([]byte(o)):
		return invalid("%s must be a JSON object", field)
	}
	return nil
}

// withOwn is the version number of a stored record that ends with an Own object. It is used from format
// level 2 on, and only if the object is not empty.
const withOwn = 2

// append adds the client-defined JSON object o to the end of the stored record that begins at dst[start]. It
// sets the record's version byte to withOwn, which tells readers that the object is present. If o is empty,
// it returns dst unchanged.
func (o Own) append(dst []byte, start int) []byte {
	if o == "" {
		return dst
	}
	dst[start] = withOwn
	return wire.AppendText(dst, string(o))
}

// ownOf reads the optional client-defined JSON object at the end of a stored record, and returns it with the
// version that the record would have without it. The argument v is the record's version. Only version withOwn
// has the object; for any other version, ownOf reads nothing and returns "" and v.
func ownOf(f *wire.Fields, v byte) (Own, byte) {
	if v != withOwn {
		return "", v
	}
	return Own(f.Text()), version
}
