package endpoint

import "strings"

// fragment returns the string value of one of the device's fragments, or "" if it is missing or is not a string.
func (s *Settings) fragment(name string) (text string) {
	if !strings.Contains(s.Fragments, name) {
		return ""
	}
	text, _ = storedFragments(s.Fragments).Text(name)
	return text
}

// binaries returns the setting binaryDeliveryEncoding in the form that command.Device expects.
func (s *Settings) binaries() string {
	return strings.ToUpper(strings.TrimSpace(s.fragment("binaryDeliveryEncoding")))
}

// restoreFormat undoes the command `serialization`, so that the device's serializationFormat setting applies again.
func (s *Settings) restoreFormat() {
	_ = s.readFormat(storedFragments(s.Fragments).Get("serializationFormat"))
}
