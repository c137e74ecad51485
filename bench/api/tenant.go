package api

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"

	"dormouse/codec/platform"
)

type tenantKey struct{}

// InTenant makes the requests of a context act for a tenant, which needs a platform-admin.
// With "" they act for the tenant of the login.
func InTenant(ctx context.Context, tenant string) context.Context {
	return context.WithValue(ctx, tenantKey{}, tenant)
}

// CreateTenant creates a tenant at the API at base, unless it exists.
func CreateTenant(ctx context.Context, base, tenant string) error {
	body, _ := json.Marshal(map[string]string{"id": tenant}) // strings never fail
	_, err := Call(ctx, http.MethodPost, base+platform.TenantsPath, body)
	if refused, is := errors.AsType[statusError](err); is && refused.status == http.StatusConflict {
		return nil
	}
	return err
}
