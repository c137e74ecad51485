package certificates

import (
	"cmp"

	"dormouse/node/ui/parts/auditlog"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/web"
)

// AuditWording returns the wording of the audit entries about certificates.
func AuditWording() auditlog.Wording {
	return auditlog.Wording{
		Phrases: map[string]string{
			"trustedCertificate.created":     "trusted the CA",
			"trustedCertificate.changed":     "changed the trusted CA",
			"trustedCertificate.removed":     "removed the trusted CA",
			"certificateRevocation.created":  "revoked certificates.",
			"certificateRevocation.changed":  "revoked certificates.",
			"certificateOfRevokedCA.created": "recorded that a CA stays revoked.",
			"certificateOfRevokedCA.removed": "added a revoked CA to the trusted CAs again.",
			"certificate authority.created":  "created the key of a CA.",
			"certificate authority.changed":  "renewed a CA.",
			"certificate authority.removed":  "deleted the key of a CA.",
			"server certificate.created":     "added the server certificate",
			"server certificate.removed":     "removed the server certificate",
		},
		Pages:    map[string]string{"trustedCertificate": "certificates/trusted/"},
		Reword:   map[string]func(*auditlog.Record, string, *auditlog.Line){"trustedCertificate": rewordTrustedCA},
		AddNames: nameTrustedCAs,
	}
}

// nameTrustedCAs replaces the fingerprints in audit lines with the current names of the CAs. This is needed because
// the audit entry for a change does not include the CA's name.
func nameTrustedCAs(v *web.Visit, lines []auditlog.Line) {
	var names map[string]string
	for i := range lines {
		if lines[i].Address != deviceview.CertificatesAddress+"/trusted/"+lines[i].What {
			continue
		}
		if names == nil {
			list, _ := listTrustedCAs(v, v.User.Tenant) // on an error, the lines keep their fingerprints
			names = map[string]string{}
			for _, c := range list {
				names[c.Fingerprint] = c.Name
			}
		}
		lines[i].What = cmp.Or(names[lines[i].What], lines[i].What)
	}
}

// rewordTrustedCA improves the sentence of an entry about a trusted certificate.
func rewordTrustedCA(r *auditlog.Record, verb string, line *auditlog.Line) {
	line.What = cmp.Or(r.Value("name"), line.What)
	switch {
	case verb != "changed":
	case r.Value("proofOfPossessionValid") == "true":
		line.Did = "proved possession of, or approved, the CA"
		line.Detail = ""
	case len(r.Changes) == 1 && r.Value("enabled") == "true":
		line.Did = "enabled the CA"
		line.Detail = ""
	case len(r.Changes) == 1 && r.Value("enabled") == "false":
		line.Did = "disabled the CA"
		line.Detail = ""
	}
}
