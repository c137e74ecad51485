package platform

import (
	"bytes"
	"slices"
	"strings"
)

// deviceKeyNames are the names of the secret fields of a device configuration, as the API and import files spell them.
var deviceKeyNames = []string{
	"lwm2mPskKey", "bootstrapPskKey", "x509ClientPrivateKey",
	"lwm2m psk_key", "bootstrap psk_key", "lwm2m_psk_key", "bootstrap_psk_key",
}

// HoldsDeviceKey reports whether the fragment is a secret field of a device configuration, or contains one, as a list of
// servers does. A managed object must not have such a fragment, because every reader could see it.
func (f Fragment) HoldsDeviceKey() bool {
	if string(f.Raw) == "null" {
		return false
	}
	isNested := len(f.Raw) > 0 && (f.Raw[0] == '{' || f.Raw[0] == '[') && containsKeyEnding(f.Raw)
	return slices.ContainsFunc(deviceKeyNames, func(name string) bool {
		return len(name) == len(f.Name) && strings.EqualFold(name, f.Name) || isNested && bytes.Contains(f.Raw, []byte(`"`+name+`"`))
	})
}

// containsKeyEnding is a quick test that rules out most values, because lists of devices examine every fragment.
func containsKeyEnding(raw []byte) bool { return bytes.Contains(raw, []byte(`ey"`)) }

// WithoutDeviceKeys returns the fragments that hold no device key. It returns f itself if that is all of them.
func (f Fragments) WithoutDeviceKeys() Fragments {
	if !slices.ContainsFunc(f, Fragment.HoldsDeviceKey) {
		return f
	}
	return slices.DeleteFunc(slices.Clone(f), Fragment.HoldsDeviceKey)
}

// HideDeviceKeys applies [Fragments.WithoutDeviceKeys] to a JSON object. It returns any other text unchanged.
func HideDeviceKeys(object []byte) []byte {
	f, err := ParseFragments(object)
	if err != nil || !slices.ContainsFunc(f, Fragment.HoldsDeviceKey) {
		return object
	}
	return f.WithoutDeviceKeys().Append(nil)
}
