package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
)

func TestShorterPeriodForKeptPayloadsNeedsConfirmation(t *testing.T) {
	s, _ := newFollowedSale(t)
	admin := caller{t, s.api}
	tenant := caller{t, s.api.As(seller+"/"+boss, apptest.AdminPassword)}
	wantRejection := func(by caller, method, path, body, want string) {
		t.Helper()
		reply, err := by.api.Expect(http.StatusConflict, method, path, body, platform.ConfirmHeader, "discard-payloads")
		check(t, err)
		for _, part := range []string{`"code":"expire-data"`, `"counts":{"payloads":1}`, want} {
			if !strings.Contains(string(reply.Body), part) {
				t.Errorf("the rejection of %s %s lacks %q: %s", method, body, part, reply.Body)
			}
		}
	}
	admin.addTank()
	admin.do("PUT", tankPath, `{"keepDays":0}`) // there is no payload yet
	admin.do("PUT", tankPath, `{"keepDays":30}`)
	s.create(seller, registrations, `{"endpointId":"meter","securityMode":"NO_SEC"}`)
	sendPayload(t, s.node.device(t, "meter"), hourly(0, 1))
	tenant.expectReadings(1)

	wantRejection(admin, "PUT", tankPath, `{"keepDays":0}`, "0 instead of 30 days") // the payload belongs to an inheriting tenant
	admin.do("PUT", tankPath, `{"keepDays":20}`)                                    // the payload does not expire at once
	override := fmt.Sprintf(`{"name":"tank","script":%q`, tankScript)
	wantRejection(tenant, "POST", api.DecodersPath, override+"}", "7 instead of 20 days")
	tenant.do("POST", api.DecodersPath, override+`,"keepDays":20}`)
	admin.do("PUT", tankPath, `{"keepDays":0}`) // the tenant's own decoder keeps the payload
	wantRejection(tenant, "DELETE", tankPath, "", "no time in which you can safely undo it")
	admin.do("PUT", tankPath, `{"keepDays":1}`)
	wantRejection(tenant, "DELETE", tankPath, "", "Nothing is lost if you restore the longer period before")
	tenant.do("DELETE", tankPath, "", platform.ConfirmHeader, "expire-data")
}
