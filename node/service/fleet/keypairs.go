package fleet

import (
	"context"

	"dormouse/internal/domain/provision"
)

// UseServerCertificates sets the callback that reports whether the LwM2M server has a certificate with a
// given name. As a side effect, the callback must create the initial server certificates if they do not exist
// yet. Call UseServerCertificates before the Fleet is used.
func (f *Fleet) UseServerCertificates(has func(name string) bool) { f.hasServerCertificate = has }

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
