package access

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"dormouse/codec/platform"
)

// Management is the tenant that is always there.
const Management = "management"

// Stored is the name of a tenant as records of devices and objects have it: "" is
// Management, to which most of them belong. Named is the way back.
func Stored(tenant string) string {
	if tenant == Management {
		return ""
	}
	return tenant
}

// Named is the tenant that a record means.
func Named(stored string) string {
	if stored == "" {
		return Management
	}
	return stored
}

// Bounds of names and texts, in bytes.
const (
	MaxTenantID = 32
	MaxUserName = 128
	MaxText     = 256 // display fields, labels
)

// ParseTenantID checks the ID of a tenant, and makes it lower case: IDs that
// differ in case alone are one.
func ParseTenantID(s string) (string, error) {
	if len(s) == 0 || len(s) > MaxTenantID {
		return "", invalid("a tenant ID must have 1 to %d characters", MaxTenantID)
	}
	id := lower(s)
	for i := range len(id) {
		if c := id[i]; !alphanumeric(c) && c != '-' && c != '_' {
			return "", invalid("a tenant ID must contain only letters, digits, - and _")
		}
	}
	return id, nil
}

// ParseUserName checks the name of a user, and makes it lower case. It has no
// "/" and no ":", so that tenant/user:password is read in one way.
func ParseUserName(s string) (string, error) {
	if len(s) == 0 || len(s) > MaxUserName {
		return "", invalid("a user name must have 1 to %d characters", MaxUserName)
	}
	name := lower(s)
	for i := range len(name) {
		if c := name[i]; !alphanumeric(c) && !strings.ContainsRune("-_.@+", rune(c)) {
			return "", invalid("a user name must contain only letters, digits and - _ . @ +")
		}
	}
	return name, nil
}

// lower is that of ASCII: letters of other alphabets are refused afterwards, and
// must not become ASCII before (the Kelvin sign would be a k).
func lower(s string) string {
	b := []byte(s)
	for i, c := range b {
		if 'A' <= c && c <= 'Z' {
			b[i] = c + 'a' - 'A'
		}
	}
	return string(b)
}

func alphanumeric(c byte) bool { return 'a' <= c && c <= 'z' || '0' <= c && c <= '9' }

// checkText checks a text that is shown.
func checkText(field, s string) error {
	switch {
	case len(s) > MaxText:
		return invalid("%s must not be longer than %d bytes", platform.Field(field), MaxText)
	case !utf8.ValidString(s) || strings.ContainsFunc(s, unicode.IsControl):
		return invalid("%s must be valid UTF-8 without control characters", platform.Field(field))
	}
	return nil
}
