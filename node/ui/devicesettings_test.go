package ui

import (
	"maps"
	"net/url"
	"testing"
)

func TestChangedSettings(t *testing.T) {
	const keyed = "was.securityMode=PSK&was.lwm2mPskId=a&lwm2mPskId=a&"
	for form, want := range map[string]map[string]string{
		"name=a&was.name=a&type=+b+":                   {"type": "b"},
		"was.logLevel=NONE&logLevel=":                  {"logLevel": ""},
		"was.logLevel=NONE&unknown=1":                  {},
		keyed + "securityMode=PSK&lwm2mPskKey=":        {},
		keyed + "securityMode=PSK&lwm2mPskKey=0a+0b0c": {"lwm2mPskKey": "0a0b0c"},
		keyed + "securityMode=NO_SEC":                  {"securityMode": "NO_SEC", "lwm2mPskId": "", "lwm2mPskKey": ""},
		"was.bootstrapPskId=b&bootstrapPskId=":         {"bootstrapPskId": "", "bootstrapPskKey": ""},
	} {
		values, err := url.ParseQuery(form)
		if got := changedSettings(values, settingFields(true)); err != nil || !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v (%v)", form, got, want, err)
		}
	}
}
