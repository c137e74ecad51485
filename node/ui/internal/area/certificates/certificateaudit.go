package ui

import "cmp"

func init() {
	for activity, phrase := range map[string]string{
		"trustedCertificate.created": "trusted the CA", "trustedCertificate.changed": "changed the trusted CA", "trustedCertificate.removed": "removed the trusted CA",
		"certificateRevocation.created": "revoked certificates.", "certificateRevocation.changed": "revoked certificates.",
		"certificate authority.created": "created the key of a CA.", "certificate authority.changed": "renewed a CA.", "certificate authority.removed": "deleted the key of a CA.",
		"server certificate.created": "added the server certificate", "server certificate.removed": "removed the server certificate",
	} {
		auditPhrases[activity] = phrase
	}
	auditPages["trustedCertificate"] = "certificates/trusted/"
}

// nameTrustedCAs replaces fingerprints by the names that the CAs have now. The entry of a change has no name.
func (v *visit) nameTrustedCAs(lines []auditLine) []auditLine {
	var names map[string]string
	for i := range lines {
		if lines[i].Address != certificatesAddress+"/trusted/"+lines[i].What {
			continue
		}
		if names == nil {
			list, _ := v.listTrustedCAs(v.user.Tenant) // the sentence can do without it
			names = map[string]string{}
			for _, c := range list {
				names[c.Fingerprint] = clipForSentence(c.Name)
			}
		}
		lines[i].What = cmp.Or(names[lines[i].What], lines[i].What)
	}
	return lines
}

// rewordTrustedCA improves the sentence of an entry about a trusted certificate.
func (r *auditRecord) rewordTrustedCA(verb string, line *auditLine) {
	line.What = cmp.Or(clipForSentence(r.value("name")), line.What)
	switch {
	case verb != "changed":
	case r.value("proofOfPossessionValid") == "true":
		line.Did, line.Detail = "proved possession of, or approved, the CA", ""
	case len(r.Changes) == 1 && r.value("enabled") == "true":
		line.Did, line.Detail = "enabled the CA", ""
	case len(r.Changes) == 1 && r.value("enabled") == "false":
		line.Did, line.Detail = "disabled the CA", ""
	}
}
