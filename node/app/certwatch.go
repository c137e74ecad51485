package app

import (
	"dormouse/node/admin"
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
	}
}

func (a *App) certificateSources() doctor.CertificateSources {
	return doctor.CertificateSources{
		Tenants: a.allTenants, Servers: a.serverCertificates, Watch: a.certificateWatch, Authorities: a.authorities(), PublicHost: a.config.PublicHost,
	}
}
