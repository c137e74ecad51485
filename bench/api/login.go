package api

import (
	"net/http"
	"os"
)

// ownPassword is that of the first administrator of servers that the bench starts, which
// last as long as a run, where the environment has none.
const ownPassword = "dormouse-bench"

func environment(name, otherwise string) string {
	if s := os.Getenv(name); s != "" {
		return s
	}
	return otherwise
}

// Authorize logs a request in as the environment says: with the token in DORMOUSE_TOKEN,
// or as DORMOUSE_USER, management/admin, with DORMOUSE_PASSWORD. It obeys InTenant.
func Authorize(r *http.Request) {
	if tenant, _ := r.Context().Value(tenantKey{}).(string); tenant != "" {
		r.Header.Set("X-Dormouse-Tenant", tenant)
	}
	if token := os.Getenv("DORMOUSE_TOKEN"); token != "" {
		r.Header.Set("Authorization", "Bearer "+token)
		return
	}
	r.SetBasicAuth(environment("DORMOUSE_USER", "management/admin"), environment("DORMOUSE_PASSWORD", ownPassword))
}

// ServerEnvironment is that of a server which the bench starts: Authorize gets in. It may
// listen on an address of a private network without TLS. It asks devices for nothing that
// the bench does not; releases that do not know the setting warn of it.
func ServerEnvironment() []string {
	return append(os.Environ(), "DORMOUSE_ADMIN_PASSWORD="+environment("DORMOUSE_PASSWORD", ownPassword), "DORMOUSE_HTTP_INSECURE=true", "DORMOUSE_READ_AFTER_REGISTER=off",
		"DORMOUSE_FIRMWARE_HTTP=127.0.0.1:0", "DORMOUSE_FIRMWARE_HTTPS=127.0.0.1:0")
}
