package doctor

import (
	"context"

	"dormouse/node/api/access"
	"dormouse/node/service/pki"
)

// CertificateSources are the services from which the facts about the certificates for DTLS are read.
type CertificateSources struct {
	Tenants     func() ([]string, error) // lists the stored names of all tenants
	Servers     *pki.ServerCertificates
	Watch       *pki.Watch
	Authorities pki.AuthorityStore
	PublicHost  string
}

// ReadDTLS collects the facts about DTLS certificates that the doctor command evaluates.
// It only reads, and never creates a missing server certificate.
func (s CertificateSources) ReadDTLS(ctx context.Context) (facts DTLS) {
	ctx, cancel := context.WithTimeout(ctx, StatusTimeout)
	defer cancel()
	tenants, err := s.Tenants()
	servers, _ := s.Servers.Stored() // Findings reports the error below
	facts.Unread = err != nil
	facts.InUse = len(servers) > 0
	for _, stored := range tenants {
		tenant := access.Named(stored)
		list, complete, err := s.Watch.Findings(ctx, tenant)
		facts.Unread = facts.Unread || err != nil || !complete
		for _, f := range list {
			ending := Ending{Tenant: tenant, End: f.End, Sentence: f.Sentence, Cure: f.Cure, OfDevices: f.Type == pki.DevicesAlarm}
			if f.Type == pki.ServerAlarm {
				ending.Tenant = ""
			}
			facts.Endings = append(facts.Endings, ending)
		}
	}
	return facts
}

// AddToReport adds problems with the cluster's own server certificates to a health report. It
// reports private keys that this node cannot decrypt with its storage encryption keys (seal keys), and
// servers that have no certificate for this node's public host name.
func (s CertificateSources) AddToReport(r *Report) {
	set, _ := s.Servers.Stored() // ReadDTLS reports the error
	host := s.PublicHost
	named := map[pki.Server]bool{}
	for _, c := range set {
		named[c.Server] = named[c.Server] || c.IsFor(host)
		if !c.HasKey() {
			r.LockedKeys = append(r.LockedKeys, c.Name)
		}
	}
	tenants, _ := s.Tenants() // ReadDTLS reports this error too
	for _, stored := range tenants {
		if own, _ := s.Authorities.Get(access.Named(stored), pki.DeviceCA); own != nil && !own.HasKey() {
			r.LockedCAs = append(r.LockedCAs, access.Named(stored))
		}
	}
	for _, server := range []pki.Server{pki.LwM2MServer, pki.BootstrapServer} {
		if isNamed, hasAny := named[server]; hasAny && !isNamed && host != "" {
			r.UnnamedHosts = append(r.UnnamedHosts, UnnamedHost{Server: string(server), Host: host})
		}
	}
}
