package operations

import (
	"net/http"
	"strings"
	"testing"

	"dormouse/node/ui/web"
)

func TestEffectsOfSelectedDevicesAreAddedUp(t *testing.T) {
	var harmful harmfulRequests
	if harmful.collect(&web.Error{Status: http.StatusForbidden}) == nil || harmful.asError(5) != nil {
		t.Fatal("an ordinary error counts as an effect")
	}
	for range 2 {
		rejected := &web.Error{Status: http.StatusConflict, Body: `{"unconfirmed":[{"code":"expire-data","message":"Lost.","counts":{"events":3}}]}`}
		if err := harmful.collect(rejected); err != nil {
			t.Fatal(err)
		}
	}
	effects := web.AsError(harmful.asError(5)).Unconfirmed()
	if len(effects) != 1 || effects[0].Code != "expire-data" || !strings.Contains(effects[0].Message, "2 of the 5") || !strings.Contains(effects[0].Message, "events (6)") {
		t.Errorf("%+v", effects)
	}
}
