package endpoint

import "strings"

// fragment returns the named top-level field of the device's JSON properties, or "" if it is missing or is not a
// string.
func (s *Settings) fragment(name string) (text string) {
	if !strings.Contains(s.Fragments, name) {
		return ""
	}
	text, _ = storedFragments(s.Fragments).Text(name)
	return text
}

// binaries returns the name of the encoding in which binary data is sent to the device. It is the setting
// binaryDeliveryEncoding, trimmed and in upper case.
func (s *Settings) binaries() string {
	return strings.ToUpper(strings.TrimSpace(s.fragment("binaryDeliveryEncoding")))
}

// restoreFormat resets the device's content format to its configured serializationFormat setting. This undoes an
// override made with the `serialization` command.
func (s *Settings) restoreFormat() {
	_ = s.readFormat(storedFragments(s.Fragments).Get("serializationFormat"))
}
