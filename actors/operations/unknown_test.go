package operations

import "testing"

// The words are stored, so they must not change.
func TestIsUnknown(t *testing.T) {
	for failure, want := range map[string]bool{
		"sent, answer unknown":                     true,
		"sent, answer unknown: the device is mute": true,
		"cancelled: sent, answer unknown":          false,
		"":                                         false,
	} {
		if IsUnknown(failure) != want {
			t.Errorf("%q: want %t", failure, want)
		}
	}
}
