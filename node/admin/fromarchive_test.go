package admin

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"dormouse/node/api"
	"dormouse/node/api/access"
)

func TestRemovingFromAnArchiveNeedsThePermissionToErase(t *testing.T) {
	for _, c := range []struct {
		query       string
		permissions access.Permissions
		isAllowed   bool
	}{
		{"", access.DataWrite, true},
		{"fromArchive=false", access.DataWrite, true},
		{"fromArchive=true", access.AllPermissions &^ access.DeviceAdmin, false},
		{"fromArchive=true", access.DataWrite | access.DeviceAdmin, true},
	} {
		isDeleted := false
		remove := orFromArchive(func(http.ResponseWriter, *http.Request) (answer, error) {
			isDeleted = true
			return answer{}, nil
		})
		ctx := api.As(t.Context(), &access.Principal{Permissions: c.permissions})
		_, err := remove(httptest.NewRecorder(), httptest.NewRequestWithContext(ctx, http.MethodDelete, "/?"+c.query, nil))
		if isDeleted != c.isAllowed || (err == nil) != c.isAllowed {
			t.Errorf("%+v: deleted: %t, error: %v", c, isDeleted, err)
		}
	}
}
