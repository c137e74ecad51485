package scope

import (
	"reflect"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestOperationsThatMayReachAnEndDeviceAreRedacted(t *testing.T) {
	for text, hidden := range map[string]bool{
		`coap {"method":"get","uri":"/secret/3303"}`: true,
		`coap {"uri":"/secret/3303"`:                 true,
		"read /3\nread /secret/3303":                 true,
		"cread /3 /":                                 true,
		"read /3/0":                                  false,
		"delete /25/0":                               false,
		"writeb /5/0/0 binary:1":                     false,
		"fwupdate a;1;http://127.0.0.1/a/1":          false,
		`write /3/0/14 "coap /dev0/3"`:               false,
		"":                                           false,
	} {
		op := platform.Operation{
			ID: 1, Device: 2, Status: platform.Failed, Text: text, Result: "secret", Results: []byte(`["secret"]`),
			Failure: "secret", Fragments: platform.Fragments{{Name: "description", Raw: []byte(`"secret"`)}},
		}
		got := redacted(op)
		shown := string(platform.AppendOperation(nil, &got, ""))
		if hidden && (strings.Contains(shown, "secret") || got.Text != "") || !hidden && !reflect.DeepEqual(got, op) {
			t.Errorf("%q is shown as %s", text, shown)
		}
	}
}
