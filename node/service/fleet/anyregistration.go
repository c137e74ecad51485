package fleet

import (
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// RegistrationInAnyTenant returns a device's registration record, whichever tenant f acts for. It returns nil if there
// is no such device.
func (f *Fleet) RegistrationInAnyTenant(id ids.Endpoint) (*endpoint.Registration, error) {
	r, found, err := f.everybodys().records(id)
	if err != nil || !found {
		return nil, err
	}
	return r.Record, nil
}
