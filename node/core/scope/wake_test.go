package scope

import (
	"errors"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
)

func TestALimitedUserIsToldThatWakingIsForbidden(t *testing.T) {
	err := checkOperation(&platform.NewOperation{Text: "read /3", Fragments: platform.Fragments{}.WithWake(true)})
	if !errors.Is(err, api.ErrForbidden) || !strings.Contains(api.SentenceOf(err).Text, "cannot wake devices") {
		t.Errorf("the error is %v", err)
	}
}
