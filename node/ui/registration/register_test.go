package registration

import (
	"net/url"
	"slices"
	"testing"

	"dormouse/codec/platform"
)

func TestFieldErrorsAreSentences(t *testing.T) {
	for reason, want := range map[string]string{
		"must be true or false":                       "It must be true or false.",
		"cannot be used: the key is too short":        "It cannot be used: the key is too short.",
		"a value is required unless “Lost” is on":     "A value is required unless “Lost” is on.",
		"this value has no effect while “Lost” is on": "This value has no effect while “Lost” is on.",
	} {
		if got := describeFieldError(&platform.Message{Text: reason}, "", &formField{}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestTheCommandHidesEveryKey(t *testing.T) {
	for servers, want := range map[string][]string{
		`[{"uri":"coap://a"}]`:                       {"lwm2mPskKey"},
		`[{"uri":"coaps://a","lwm2mPskKey":"0a0b"}]`: {"lwm2mPskKey", "servers"},
	} {
		form := url.Values{"securityMode": {"PSK"}, "lwm2mPskId": {"a"}, "lwm2mPskKey": {"0c0d"}, "servers": {servers}}
		got := fieldsWithKeys(registrationBody(form.Get, ""))
		slices.Sort(got)
		if !slices.Equal(got, want) {
			t.Errorf("%s: the command hides %v, want %v", servers, got, want)
		}
	}
}
