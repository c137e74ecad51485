package api

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"dormouse/codec/platform"
)

// RegisterX509 registers n devices with the mode X509 at the server and the bootstrap server.
// A device that the tenant has with that mode stays as it is.
func RegisterX509(ctx context.Context, base string, n int, endpoint func(i int) string) error {
	return register(ctx, base, "X509", n, endpoint)
}

// RegisterPlain is RegisterX509 for the mode NO_SEC.
func RegisterPlain(ctx context.Context, base string, n int, endpoint func(i int) string) error {
	return register(ctx, base, "NO_SEC", n, endpoint)
}

func register(ctx context.Context, base, mode string, n int, endpoint func(i int) string) error {
	all := strings.TrimSuffix(base, "/") + platform.RegistrationsPath
	return forEach(ctx, n, func(ctx context.Context, i int) error {
		name := endpoint(i)
		body, _ := json.Marshal(map[string]string{"endpointId": name, "securityMode": mode, "bootstrapSecurityMode": mode})
		status, err := post(ctx, all, name, body)
		if status == http.StatusConflict {
			var old struct{ ServerSecurity struct{ SecurityMode string } }
			if callJSON(ctx, http.MethodGet, all+"/"+url.PathEscape(name), nil, &old) == nil && old.ServerSecurity.SecurityMode == mode {
				return nil
			}
		}
		return err
	})
}
