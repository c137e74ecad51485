package app

import (
	"context"

	"dormouse/node/admin"
	"dormouse/node/api/access"
	"dormouse/node/ops/doctor"
	"dormouse/node/service/pki"
)

// newCertificateWatch creates the service that counts expiring certificates and raises alarms for their
// tenants. It returns the service's entry in the node's list of services.
func (a *App) newCertificateWatch() serviceEntry {
	a.certificateWatch = pki.NewWatch(pki.WatchOptions{
		Door: a.door, Local: a.store, State: a.allShards(), Trust: a.trust, Servers: a.serverCertificates.Stored, ESTValidity: a.config.ESTValidity,
		Tenants: a.allTenants, Alarms: func(tenant string) pki.WatchAlarms { return a.telemetry.In(tenant) }, Logger: a.logger,
	})
	return serviceEntry{
		Name: "ends of certificates", Methods: a.certificateWatch, Run: a.certificateWatch.Run, Routes: admin.CertificateUsageRoutes(a.certificateWatch),
		Caches: caches{"counts of certificates": ofHint},
	}
}

// readDeviceCertificates collects the facts about DTLS certificates that the doctor command evaluates.
// It only reads, and never creates a missing server certificate.
func (e examiner) readDeviceCertificates(ctx context.Context) (facts doctor.DTLS) {
	ctx, cancel := context.WithTimeout(ctx, doctor.StatusTimeout)
	defer cancel()
	tenants, err := e.a.allTenants()
	servers, _ := e.a.serverCertificates.Stored() // Findings reports the error below
	facts.Unread = err != nil
	facts.InUse = len(servers) > 0
	for _, stored := range tenants {
		tenant := access.Named(stored)
		list, complete, err := e.a.certificateWatch.Findings(ctx, tenant)
		facts.Unread = facts.Unread || err != nil || !complete
		for _, f := range list {
			ending := doctor.Ending{Tenant: tenant, End: f.End, Sentence: f.Sentence, Cure: f.Cure, OfDevices: f.Type == pki.DevicesAlarm}
			if f.Type == pki.ServerAlarm {
				ending.Tenant = ""
			}
			facts.Endings = append(facts.Endings, ending)
		}
	}
	return facts
}

// reportOwnCertificates adds problems with the cluster's own server certificates to a health report. It
// reports private keys that this node cannot decrypt with its storage encryption keys (seal keys), and
// servers that have no certificate for this node's public host name.
func (a *App) reportOwnCertificates(r *doctor.Report) {
	set, _ := a.serverCertificates.Stored() // readDeviceCertificates reports the error
	host := a.config.PublicHost
	named := map[pki.Server]bool{}
	for _, c := range set {
		named[c.Server] = named[c.Server] || c.IsFor(host)
		if !c.HasKey() {
			r.LockedKeys = append(r.LockedKeys, c.Name)
		}
	}
	tenants, _ := a.allTenants() // readDeviceCertificates reports this error too
	for _, stored := range tenants {
		if own, _ := a.authorities().Get(access.Named(stored), pki.DeviceCA); own != nil && !own.HasKey() {
			r.LockedCAs = append(r.LockedCAs, access.Named(stored))
		}
	}
	for _, server := range []pki.Server{pki.LwM2MServer, pki.BootstrapServer} {
		if isNamed, hasAny := named[server]; hasAny && !isNamed && host != "" {
			r.UnnamedHosts = append(r.UnnamedHosts, doctor.UnnamedHost{Server: string(server), Host: host})
		}
	}
}
