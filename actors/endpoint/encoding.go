package endpoint

import "strings"

// fragment is the text of one that is kept with the device, "" where it is none.
func (s *Settings) fragment(name string) (text string) {
	if !strings.Contains(s.Fragments, name) {
		return ""
	}
	text, _ = storedFragments(s.Fragments).Text(name)
	return text
}

// binaries is the setting binaryDeliveryEncoding as command.Device has it.
func (s *Settings) binaries() string {
	return strings.ToUpper(strings.TrimSpace(s.fragment("binaryDeliveryEncoding")))
}

// restoreFormat takes back what `serialization` has set: the device's own setting holds.
func (s *Settings) restoreFormat() {
	_ = s.readFormat(storedFragments(s.Fragments).Get("serializationFormat"))
}
