package app

import (
	"context"

	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api/access"
	"dormouse/node/service/pki"
	"dormouse/node/transport/dtls"
)

// openTrust creates the service for trusted certificates.
func (a *App) openTrust() {
	a.trust = pki.New(pki.Options{
		Group: a.access.System(), Env: a.env, State: a.allShards(), Register: a.registerByCA, CountDevices: a.devicesOf,
		DeviceQuota: func(tenant string) (int64, error) {
			quotas, err := a.access.QuotasOf(tenant)
			return quotas.Devices, err
		},
	})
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
