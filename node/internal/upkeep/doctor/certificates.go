package doctor

import (
	"fmt"
	"slices"
	"time"
)

// Certificate is one that a node has in force.
type Certificate struct {
	Use   string    `json:"use"`
	CA    bool      `json:"ca,omitempty"`  // it has signed the node's certificate, or a CA of that
	Own   bool      `json:"own,omitempty"` // the node made it, and renews it at a reload
	Until time.Time `json:"until"`
}

// Uses of certificates.
const (
	UseHTTP      = "http"
	UseCluster   = "cluster"
	UseDownloads = "downloads"
)

// expiryNoticed is less than the 30 days before its end at which a node renews its own
// certificate, and at which common ACME clients renew theirs.
const expiryNoticed = 28 * 24 * time.Hour

// checkCertificates has one finding for the same certificate of all nodes, with the first end.
func (e *exam) checkCertificates() string {
	type kind struct {
		Certificate // without Until
		expired     bool
	}
	var first time.Time
	var kinds []kind
	ends, nodes := map[kind]time.Time{}, map[kind][]string{}
	for _, n := range e.reported {
		for _, c := range n.Report.Certificates {
			if first.IsZero() || c.Until.Before(first) {
				first = c.Until
			}
			// No certificate outlives its CA, so only a new CA helps one that ends with it.
			endsWithCA := !c.CA && slices.ContainsFunc(n.Report.Certificates, func(ca Certificate) bool {
				return ca.CA && ca.Use == c.Use && !ca.Until.After(c.Until)
			})
			if endsWithCA || c.Until.Sub(e.Now) >= expiryNoticed {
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
			// The command may not reach a node whose certificate has expired.
			e.add(fault, "certificate_expired", fmt.Sprintf("%s expired on %s.", k.subject(), moment(end)), k.cure("send SIGHUP to {nodes}."), nodes[k]...)
		} else {
			e.add(warning, "certificate_expiring", fmt.Sprintf("%s expires in %s, on %s.", k.subject(), span(end.Sub(e.Now)), moment(end)), k.cure("run: dormouse reload"), nodes[k]...)
		}
	}
	e.checkDTLS()
	switch {
	case e.DTLS.InUse && first.IsZero():
		return "None of those for devices ends soon."
	case e.DTLS.InUse:
		return "Those of the nodes are good until " + first.UTC().Format(time.DateOnly) + " at least, and none of those for devices ends soon."
	case first.IsZero():
		return "No certificate is in use."
	}
	return "All are good until " + first.UTC().Format(time.DateOnly) + " at least."
}

func (c Certificate) subject() string {
	name := map[string]string{UseHTTP: "HTTPS certificate", UseCluster: "cluster certificate", UseDownloads: "certificate for firmware downloads"}[c.Use]
	if c.CA {
		name = "CA of the " + name
	}
	return "The " + name + " of {nodes}"
}

// cure ends with the words for a reload.
func (c Certificate) cure(reload string) string {
	switch {
	case c.Own:
		return "A reload renews it, and clients that trust the old one then need the new one. To renew it, " + reload
	case c.Use == UseCluster && c.CA:
		return "Make a new CA with dormouse certs init --dir NEW. Add its ca.crt to the file of --cluster-ca on all nodes, and reload. " +
			"Then give each node a certificate of the new CA, and " + reload
	case c.Use == UseCluster:
		return "Issue a new one with dormouse certs issue --dir CA --name {NODE} --force. Put it in the files of --cluster-cert and --cluster-key, and " + reload
	case c.Use == UseHTTP:
		return "Put a new certificate with its chain in the files of --http-cert and --http-key, and " + reload
	}
	return "Put a new certificate with its chain in the files of --firmware-cert and --firmware-key, or else of --http-cert and --http-key, and " + reload
}
