package fleet

import (
	"context"

	"dormouse/internal/domain/provision"
)

// RegisterUnclaimed adds a device only if no tenant uses its endpoint name in any way. Otherwise it
// returns api.ErrConflict.
func (f *Fleet) RegisterUnclaimed(ctx context.Context, d provision.Device) error {
	f.prepareKeyPair(&d)
	return registerDevice.Do(ctx, f, registerArgs{Endpoint: d.Endpoint, Record: d.AppendRecord(nil), Keys: d.AppendKeys(nil), Call: f.NewCall(), Unclaimed: true})
}

// prepareKeyPair triggers the creation of the server certificates if a device authenticates with a certificate or raw
// public key. It must run before the device is added, because the device's bootstrap cannot wait for the certificates.
func (f *Fleet) prepareKeyPair(d *provision.Device) {
	if d.UsesKeyPair() && f.hasServerCertificate != nil {
		f.hasServerCertificate("")
	}
}
