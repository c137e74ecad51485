package endpoint

import (
	"strings"
	"testing"
)

func TestDecoderCannotStoreInvalidAttributes(t *testing.T) {
	before := Settings{Fragments: `{"dormouse_Attributes":{"Legacy":1}}`}
	for fragments, message := range map[string]string{
		`{"dormouse_Attributes":{"Legacy":1},"valve":true}`: "",
		`{"dormouse_Attributes":{"floor":"2"}}`:             "",
		`{"dormouse_Attributes":{"floor":2}}`:               "dormouse_Attributes.floor must be a string",
	} {
		got, err := Settings{Fragments: fragments}.withValidAttributes(&before)
		if message == "" && (err != nil || got.Fragments != fragments) {
			t.Errorf("%s is stored as %s; %v", fragments, got.Fragments, err)
		}
		if message != "" && (err == nil || !strings.Contains(err.Error(), message)) {
			t.Errorf("%s: %v, want %s", fragments, err, message)
		}
	}
}
