package doctor

import (
	"fmt"
	"slices"
	"time"

	"dormouse/internal/util/human"
)

// Certificate describes a TLS certificate that a node currently uses, or a CA in the chain of such a
// certificate.
type Certificate struct {
	Use   string    `json:"use"`
	CA    bool      `json:"ca,omitempty"`  // this is a CA in the chain of the node's certificate
	Own   bool      `json:"own,omitempty"` // the node generated the certificate, and renews it on reload
	Until time.Time `json:"until"`
}

// These are the values of Certificate.Use.
const (
	UseHTTP      = "http"
	UseCluster   = "cluster"
	UseDownloads = "downloads"
)

// expiryWarningPeriod is how long before a node's certificate expires the diagnosis starts to warn. Nodes and
// common ACME clients renew certificates 30 days before expiry. This period is shorter, so that a renewal on
// schedule causes no warning.
const expiryWarningPeriod = 28 * 24 * time.Hour

// checkCertificates reports certificates that have expired or expire soon. Certificates of the same
// kind on several nodes produce a single finding, with the earliest expiry. It returns the summary to
// show if there are no findings.
func (e *exam) checkCertificates() string {
	type kind struct {
		Certificate // without Until
		expired     bool
	}
	var first time.Time
	var kinds []kind
	ends := map[kind]time.Time{}
	nodes := map[kind][]string{}
	for _, n := range e.reported {
		for _, c := range n.Report.Certificates {
			if first.IsZero() || c.Until.Before(first) {
				first = c.Until
			}
			// A certificate cannot outlive its CA. If both expire together, report only the CA, which
			// must be replaced first.
			endsWithCA := !c.CA && slices.ContainsFunc(n.Report.Certificates, func(ca Certificate) bool {
				return ca.CA && ca.Use == c.Use && !ca.Until.After(c.Until)
			})
			if endsWithCA || c.Until.Sub(e.Now) >= expiryWarningPeriod {
				continue
			}
			k := kind{Certificate{Use: c.Use, CA: c.CA, Own: c.Own}, e.Now.After(c.Until)}
			end, known := ends[k]
			if !known {
				kinds = append(kinds, k)
			}
			if !known || c.Until.Before(end) {
				ends[k] = c.Until
			}
			nodes[k] = append(nodes[k], n.Name)
		}
	}
	for _, k := range kinds {
		if end := ends[k]; k.expired {
			// Recommend SIGHUP, because the reload command may be unable to reach a node with an
			// expired certificate.
			e.add(fault, "certificate_expired", fmt.Sprintf("%s expired on %s.", k.subject(), moment(end)), k.cure("send SIGHUP to {nodes}."), nodes[k]...)
		} else {
			e.add(warning, "certificate_expiring", fmt.Sprintf("%s expires in %s, on %s.", k.subject(), human.RoughDuration(end.Sub(e.Now)), moment(end)), k.cure("run: dormouse reload"), nodes[k]...)
		}
	}
	e.checkDTLS()
	switch {
	case e.DTLS.InUse && first.IsZero():
		return "No certificate for device connections expires soon."
	case e.DTLS.InUse:
		return "The nodes' certificates are valid until at least " + first.UTC().Format(time.DateOnly) +
			", and no certificate for device connections expires soon."
	case first.IsZero():
		return "No certificate is in use."
	}
	return "All certificates are valid until at least " + first.UTC().Format(time.DateOnly) + "."
}

func (c Certificate) subject() string {
	name := map[string]string{UseHTTP: "HTTPS certificate", UseCluster: "cluster certificate", UseDownloads: "certificate for firmware downloads"}[c.Use]
	if c.CA {
		name = "CA of the " + name
	}
	return "The " + name + " of {nodes}"
}

// cure returns the advice that is shown to the user for an expiring certificate. The argument reload is
// appended to the advice, and explains how to make the node reload its files.
func (c Certificate) cure(reload string) string {
	switch {
	case c.Own:
		return "Reloading the node renews this certificate. Clients that trust the old certificate then need the new one. To renew it, " + reload
	case c.Use == UseCluster && c.CA:
		return "Create a new CA with dormouse certs init --dir NEW. Add its ca.crt to the --cluster-ca file on all nodes, and reload them. " +
			"Then install a certificate from the new CA on each node, and " + reload
	case c.Use == UseCluster:
		return "Issue a new certificate with dormouse certs issue --dir CA --name {NODE} --force. " +
			"Put it in the files that --cluster-cert and --cluster-key name, and " + reload
	case c.Use == UseHTTP:
		return "Put a new certificate with its chain in the files that --http-cert and --http-key name, and " + reload
	}
	return "Put a new certificate with its chain in the files that --firmware-cert and --firmware-key name " +
		"(or --http-cert and --http-key if those are not set), and " + reload
}
