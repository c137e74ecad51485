package app

import (
	"context"
	"fmt"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/client"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/transport/dtls"
)

// certificatesTimeout is the maximum time to wait for the DTLS server certificates, which are created
// on first use.
const certificatesTimeout = 10 * time.Second

// openTrust creates the service for trusted certificates. It also gives the device management service (the
// fleet) a callback that checks whether a named server certificate exists.
func (a *App) openTrust() {
	a.trust = pki.New(pki.Options{
		Group: a.access.System(), Env: a.env, State: a.allShards(), Register: a.registerByCA, DeviceQuota: a.deviceQuota, CountDevices: a.devicesOf,
	})
	a.fleet.UseServerCertificates(a.hasServerCertificate)
}

// deviceQuota returns the maximum number of devices of a tenant. It reads the store directly, because
// the cache a.tenants can take up to a second to see a new quota.
func (a *App) deviceQuota(tenant string) (int64, error) {
	tenant = access.Named(tenant)
	t, err := a.access.Tenant(&access.Principal{Tenant: tenant, Home: tenant, Permissions: access.TenantRead}, tenant)
	if err != nil {
		return 0, err
	}
	return t.Quotas.Devices, nil
}

func (a *App) registerByCA(ctx context.Context, tenant string, d provision.Device) error {
	err := a.fleet.In(tenant).RegisterUnclaimed(ctx, d)
	if err == nil {
		a.logger.Info("added a device automatically, because its certificate was issued by a trusted CA", "endpoint", d.Endpoint, "tenant", access.Named(tenant))
	}
	return err
}

// authenticate verifies the certificate or raw public key of a DTLS client, as a callback for
// dtls.Options. It records rejections itself, because it knows which tenant and device they
// concern.
func (a *App) authenticate(path wire.ReturnPath, c dtls.Client) (dtls.Credential, error) {
	credential, err := a.trust.Authenticate(path.Bootstrap(), c)
	r, isRejected := pki.RejectionOf(err)
	if isRejected {
		a.rejections.CertificateRejected(path, r)
	} else if err != nil {
		a.logger.Warn("cannot authenticate a device by its certificate or raw public key", "error", err)
	}
	return credential, err
}

// hasServerCertificate reports whether the LwM2M server has a certificate with the given name. It
// creates the initial certificates if none exist yet. If the certificates cannot be read, it returns
// true for any name.
func (a *App) hasServerCertificate(name string) bool {
	ctx, cancel := context.WithTimeout(context.Background(), certificatesTimeout)
	defer cancel()
	set, err := a.serverCertificates.All(ctx)
	c := set.Find(name)
	return err != nil || c != nil && c.Server == pki.LwM2MServer
}

// certificateForBootstrap implements client.Certificates. It returns the server certificate, public
// key, CA and server name that are written to a device during bootstrap.
func (a *App) certificateForBootstrap(name, host string, atBootstrap bool) (out client.ServerCertificate, err error) {
	set, err := a.serverCertificates.Stored()
	if err != nil {
		return out, err
	}
	c, sni, err := set.ForDevice(pki.ServerOf(atBootstrap), name, host, time.Now())
	if err != nil {
		return out, fmt.Errorf("%w: %w", bootstrap.ErrUnconfigured, err)
	}
	out.ServerName = sni
	out.Certificate = c.Leaf().Raw
	out.PublicKey = c.Leaf().RawSubjectPublicKeyInfo
	if authority := c.CA(); authority != nil {
		out.CA = authority.Raw
	}
	return out, nil
}
