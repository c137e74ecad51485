package devicetype

import (
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
)

func TestStoredDeviceFilter(t *testing.T) {
	const (
		edited = `{"customActions":[{"decoder":"a","filter":"hw:A group:North"},{"decoder":"b","decodeEmpty":true}]}`
		stored = `{"customActions":[{"decoder":"a","filter":"hw:A group:North"},{"decoder":"b","decodeEmpty":true}],"groups":{"North":[7,9]},"version":2}`
	)
	m, err := ParseMapping([]byte(edited), nil)
	m.Groups = search.Groups{"North": {7, 9}}
	if got := string(AppendStoredMapping(nil, &m)); err != nil || got != stored {
		t.Errorf("stored as %s: %v", got, err)
	}
	m, err = ParseStoredMapping([]byte(stored))
	if got := string(AppendMapping(nil, &m)); err != nil || got != edited {
		t.Errorf("read as %s: %v", got, err)
	}
	for _, c := range []struct {
		device search.Device
		want   bool
	}{
		{search.Device{Hardware: "a", Groups: []ids.Object{9}}, true},
		{search.Device{Hardware: "B", Groups: []ids.Object{9}}, false},
		{search.Device{Hardware: "A"}, false},
	} {
		if m.Selects(m.Decoder("a"), &c.device) != c.want || !m.Selects(m.Decoder("b"), &c.device) {
			t.Errorf("%+v: want %t", c.device, c.want)
		}
	}
}

func TestRejectedDeviceFilters(t *testing.T) {
	for members, want := range map[string]string{
		`"customActions":[{"decoder":"a","filter":"battery:<30"}]`:                          `customActions[0].filter: "battery:<30" cannot be used here`,
		`"customActions":[{"decoder":"a","filter":"hw:A sort:name"}]`:                       "cannot have a sort order",
		`"customActions":[{"decoder":"a","filter":"hw:"}]`:                                  "filter: ",
		`"customActions":[{"decoder":"a","filter":"model:A"}]`:                              "filter: ",
		`"customActions":[{"decoder":"a","filter":"hw:A"},{"decoder":"a","filter":"hw:B"}]`: "hw:A,B",
		`"groups":{"North":[7]}`:                                                            "groups",
	} {
		if _, err := ParseMapping([]byte("{"+members+"}"), nil); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", members, err, want)
		}
	}
}
