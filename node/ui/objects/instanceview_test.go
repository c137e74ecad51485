package objects

import (
	"regexp"
	"strings"
	"testing"

	"dormouse/node/ui/parts/objectview"
	"dormouse/node/ui/web/webtest"
)

// The values of a multiple resource cannot be mistaken for the IDs of their instances.
func TestValuesOfSeveralInstances(t *testing.T) {
	var b strings.Builder
	row := resourceView{Values: []objectview.ValueView{{Of: "0", Text: "1"}, {Of: "1", Text: "5"}}}
	if err := webtest.RenderPart(&b, "object-value", row); err != nil {
		t.Fatal(err)
	}
	if text := strings.Fields(regexp.MustCompile(`<[^>]*>`).ReplaceAllString(b.String(), " ")); strings.Join(text, " ") != "Instance 0: 1 Instance 1: 5" {
		t.Errorf("the row reads %q", text)
	}
}
