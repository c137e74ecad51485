package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestRequestKeysAreSharedOnlyByCallersWhoReachTheSameItems(t *testing.T) {
	nameOf := func(tenant, user string, scope access.DeviceScope) [16]byte {
		caller := access.Principal{Tenant: tenant, Home: tenant, User: user, Scope: scope}
		r := httptest.NewRequestWithContext(api.As(t.Context(), &caller), http.MethodPut, platform.AlarmsPath+"?status=ACTIVE", nil)
		r.Header.Set("Idempotency-Key", "nightly")
		key, err := requestKeyOf(r, nil)
		if err != nil {
			t.Fatal(err)
		}
		return key.Name
	}
	var all access.DeviceScope
	north, south := access.LimitTo(access.ScopeGroup{ID: 1}), access.LimitTo(access.ScopeGroup{ID: 2})
	if nameOf("acme", "ann", all) != nameOf("acme", "bob", all) {
		t.Error("the unlimited users of a tenant do not share a key")
	}
	names := map[[16]byte]bool{
		nameOf("acme", "ann", all): true, nameOf("other", "ann", all): true,
		nameOf("acme", "nina", north): true, nameOf("acme", "sam", south): true,
	}
	if len(names) != 4 {
		t.Errorf("4 callers who reach different items have %d keys", len(names))
	}
}
