package platform

import "testing"

func TestHideDeviceKeys(t *testing.T) {
	for object, want := range map[string]string{
		`{"a":1,"lwm2mPskKey":"00"}`:                              `{"a":1}`,
		`{"a":1,"Bootstrap PSK_Key":"00"}`:                        `{"a":1}`,
		`{"a":1,"servers":[{"security":{"lwm2mPskKey":"00"}}]}`:   `{"a":1}`,
		`{"lwm2mPskKey":null,"note":"lwm2mPskKey","b":{"key":1}}`: `{"lwm2mPskKey":null,"note":"lwm2mPskKey","b":{"key":1}}`,
		``: ``,
	} {
		if got := HideDeviceKeys([]byte(object)); string(got) != want {
			t.Errorf("%s gives %s", object, got)
		}
	}
}
