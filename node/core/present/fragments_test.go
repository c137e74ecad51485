package present

import (
	"reflect"
	"testing"

	"dormouse/codec/platform"
)

func TestStoredFragmentsEqualParsedFragments(t *testing.T) {
	for _, stored := range []string{
		``, `{}`, `[1,2]`, `"text"`, `{"name":"Mill`,
		`{"name":"Mill <Lane> \"7\", }","c8y_Position":{"lat":53.1,"lng":-9e0},"tags":[{"a":"]"},null],"n":1,"on":true}`,
		`{ "größe" : { "a" : [ 1 , 2 ] } , "gone" : null }`,
		`{"first":1,"a\"b":2,"\u006eame":"escaped"}`,
	} {
		want, _ := platform.ParseFragments([]byte(stored))
		if got := storedFragments(stored); !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got %q, want %q", stored, got, want)
		}
	}
}
