package series

import (
	"fmt"
	"strings"
	"testing"
)

func TestTheTextsOfANewMeasurement(t *testing.T) {
	longest := strings.Repeat("x", MaxText)
	long := longest + "x"
	for want, s := range map[string]Shape{
		"<nil>": {Type: longest, Series: []Series{{longest, longest, longest}}},
		"the type has 1025 bytes, but the limit is 1024":               {Type: long},
		"the name of a fragment has 1025 bytes, but the limit is 1024": {Series: []Series{{long, "b", ""}}},
		"the name of a series has 1025 bytes, but the limit is 1024":   {Series: []Series{{"a", long, ""}}},
		"the unit of a.b has 1025 bytes, but the limit is 1024":        {Series: []Series{{"a", "a", ""}, {"a", "b", long}}},
		`a fragment cannot have the name ""`:                           {Series: []Series{{"", "b", ""}}},
		`a fragment cannot have the name "time"`:                       {Series: []Series{{"time", "b", ""}}},
	} {
		if got := fmt.Sprint(s.CheckTexts()); got != want || (s.OverlongBytes() == len(long)) != strings.Contains(want, "1025") {
			t.Errorf("got %q and %d overlong bytes, want %q", got, s.OverlongBytes(), want)
		}
	}
}
