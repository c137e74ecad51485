package config

import (
	"fmt"
	"slices"
	"strings"
)

// shared lists the settings that should be the same on all nodes of a cluster. If they differ, the
// treatment of a device or request depends on which node handles it. A name that ends with a dash
// matches all settings with that prefix.
var shared = []string{
	"accept-unknown", "awake-time", "read-after-register", "public-host", "public-url", "dtls-cid", "est-validity", "plain-bootstrap",
	"request-timeout", "max-request-timeout", "lifetime-grace", "max-pending-operations", "max-queued-operations",
	"starved-after", "repair-every", "firmware-probation", "max-binary", "decoder-targets", "firmware-targets", "outbound-targets",
	"changes-", "oidc-", "mail-server", "mail-tls", "mail-user", "mail-from", "mail-domains", "mail-period",
	"cluster-cert-names", "egress", "exclusive-addresses", "dtls-resume", "dtls-resume-age", "finalize-after", "repair-after",
}

// Shared returns the settings that should be the same on all nodes of a cluster, as a map from name to
// printed value. Secrets and the field Profiles are not included in clear text, but hashed with the function
// digest.
func (c Config) Shared(digest func(text string) string) map[string]string {
	values := map[string]string{profilesKey: digest(fmt.Sprint(c.Profiles))}
	for _, s := range settings {
		if !slices.ContainsFunc(shared, s.isNamedBy) {
			continue
		}
		values[s.name] = s.show(&c)
		if s.secret != nil && *s.secret(&c) != "" {
			values[s.name] = digest(s.secret(&c).Reveal())
		}
	}
	return values
}

func (s setting) isNamedBy(name string) bool {
	return s.name == name || strings.HasSuffix(name, "-") && strings.HasPrefix(s.name, name)
}
