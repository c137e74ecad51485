package fleet

import (
	"context"

	"dormouse/codec/format"
	"dormouse/codec/provision"
)

// UseServerCertificates sets the callback that reports whether the LwM2M server has a certificate with a
// given name. As a side effect, the callback must create the initial server certificates if they do not exist
// yet. Call UseServerCertificates before the Fleet is used.
func (f *Fleet) UseServerCertificates(has func(name string) bool) { f.hasServerCertificate = has }

// RegisterUnclaimed adds a device only if no tenant uses its endpoint name in any way. Otherwise it
// returns backend.ErrConflict.
func (f *Fleet) RegisterUnclaimed(ctx context.Context, d provision.Device) error {
	if err := f.checkSerialization(d.Serialization); err != nil {
		return err
	}
	if err := f.checkTransport(&d); err != nil {
		return err
	}
	if err := f.prepareKeyPair(&d); err != nil {
		return err
	}
	return registerDevice.Do(ctx, f, registerArgs{Endpoint: d.Endpoint, Record: d.AppendRecord(nil), Keys: d.AppendKeys(nil), Call: f.NewCall(), Unclaimed: true})
}

// prepareKeyPair must run before a device that authenticates with a certificate or raw public key is added.
// It returns an error if the cluster's data format level is too low, because older nodes could not read such
// a device. It also triggers the creation of the server certificates now, because the device's bootstrap
// cannot wait for them later.
func (f *Fleet) prepareKeyPair(d *provision.Device) error {
	if !d.UsesKeyPair() {
		return nil
	}
	if err := format.Require(f.env.FormatLevel(), format.Third, "register a device with a certificate or raw public key"); err != nil {
		return err
	}
	if f.hasServerCertificate != nil {
		f.hasServerCertificate("")
	}
	return nil
}
