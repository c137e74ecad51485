package credentials

import (
	"encoding/json"
	"reflect"
	"testing"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/node/core/owner"
)

// TestArgumentsAreGolden: they are a released format (docs/formats/calls.md).
func TestArgumentsAreGolden(t *testing.T) {
	at := time.UnixMilli(1_800_000_000_001).UTC()
	for want, args := range map[string]any{
		`{"credentials":{"endpoint":"e","identity":"i","key":"a2V5"},"replace":true}`: addArgs{platform.NewCredentials{Endpoint: "e", Identity: "i", Key: []byte("key")}, true, keyring.Consent{}},
		`{"endpoint":"e"}`: removeArgs{"e"},
		`{"identity":"/w==","endpoint":"e","until":"2027-01-15T08:00:00.001Z"}`:                               claimArgs{[]byte{255}, "e", at, false},
		`{"fresh":true,"until":"2027-01-15T08:00:00.001Z"}`:                                                   Reservation{true, at},
		`{"credentials":{"endpoint":"e","identity":"i","updated":"2027-01-15T08:00:00.001Z"},"created":true}`: addedResult{platform.Credentials{Endpoint: "e", Identity: "i", Updated: at}, true},
	} {
		got, err := owner.Encode(nil, args)
		if err != nil || string(got) != want+"\n" {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
		again := reflect.New(reflect.TypeOf(args))
		if err := json.Unmarshal(got, again.Interface()); err != nil || !reflect.DeepEqual(again.Elem().Interface(), args) {
			t.Errorf("%s\nbecame %+v, %v", got, again.Elem(), err)
		}
	}
}
