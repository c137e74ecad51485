package cli

import (
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestOutline(t *testing.T) {
	members, err := platform.ParseFragments([]byte(`{"name":"a\nb","empty":{},"state":{"objects":["/1/0","/3/0"],"lost":[],"observations":[{"pending":true}]}}`))
	const want = `name: "a\nb"
empty: none
state:
  objects: "/1/0", "/3/0"
  lost: none
  observations:
    1:
      pending: true
`
	var out strings.Builder
	printOutline(&out, "", members)
	if err != nil || out.String() != want {
		t.Errorf("%v: printed\n%swant\n%s", err, &out, want)
	}
}
