package objects

import (
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/node/ui/web/words"
)

// The last field is the spare one. Unless another is emptied, instances that were never read stay.
func TestEmptiedFieldRemovesItsInstance(t *testing.T) {
	for want, typed := range map[string]map[string]string{
		`write /11/0/7 {"0":1}`:       {"0": "1"},
		`write /11/0/7 {"0":1,"9":2}`: {"0": "1", "9": "2", "10": ""},
		`write -r /11/0/7 {"0":1}`:    {"0": "1", "9": "", "10": ""},
		`write -r /11/0/7 {"1":3}`:    {"0": "", "1": "3"},
	} {
		if got, err := writeCommand(lwm2m.NewPath(11, 0, 7), "Integer", typed, words.Clock{}); got != want || err != nil {
			t.Errorf("%s, %v; want %s", got, err, want)
		}
	}
}
