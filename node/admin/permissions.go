package admin

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"dormouse/actors/access"
	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/provision"
)

// Some requests have the effect of a route that needs more than their own. The checks in this
// file ask for the permission of that route. docs/logins.md lists them.

// connectorChanges returns the audit entries for the commands of an operation of the connector
// device, and refuses a caller who may not make those changes. Other operations have none.
func (s *site) connectorChanges(r *http.Request, n platform.NewOperation) (changes []access.Record, err error) {
	by := callerOf(r)
	if n.Device != s.bulk(by.Tenant).Connector() {
		return nil, nil
	}
	commands, _ := connector.Parse(n.Text) // the connector device refuses a faulty text
	for _, c := range commands {
		device := platform.DevicesPath + "/" + url.PathEscape(c.Endpoint)
		change := access.Record{Activity: "devices.migrated", What: platform.DevicesPath, After: map[string]string{"command": c.Text}}
		switch c.Verb {
		case connector.Help:
			continue
		case connector.Cleanup:
			change.Activity, change.What = "device.released", device+"/release"
		case connector.Invalidate:
			change.Activity, change.What = "device.invalidated", device+"/invalidate"
		case connector.InvalidateByID:
			change.Activity, change.What = "device.invalidated", platform.DeviceAddress(c.Registration.Endpoint.Object().String(), "invalidate")
		}
		changes = append(changes, change)
	}
	if len(changes) == 0 {
		return nil, nil
	}
	return changes, by.Must(access.DeviceAdmin)
}

// audit writes the entry for a change that was made. If that fails, it logs the failure; the change
// stays.
func (s *site) audit(r *http.Request, change access.Record) {
	if err := s.access.Record(r.Context(), callerOf(r), change); err != nil {
		s.logger.Error("a change is without its audit entry", "who", callerOf(r).Actor(), "did", change.Activity, "to", change.What, "error", err)
	}
}

// checkSettings refuses a change of a device's managed object that changes a setting of its
// registration, unless the caller may change registrations. A client may write back what it read.
func (s *site) checkSettings(r *http.Request, id ids.Object, c platform.ObjectChange) error {
	forbidden := callerOf(r).Must(access.DeviceAdmin)
	if forbidden == nil {
		return nil
	}
	fields := provision.Fields()
	settings := slices.DeleteFunc(slices.Clone(c.Fragments), func(m platform.Fragment) bool {
		return !slices.ContainsFunc(fields, func(f provision.Field) bool { return f.Object && f.Name == m.Name })
	})
	if len(settings) == 0 {
		return nil
	}
	m, err := s.in(r).Object(r.Context(), id)
	if err != nil || !m.Has("lwm2mEndpoint") {
		return err
	}
	for _, setting := range settings {
		added := !m.Has(setting.Name) && string(setting.Raw) != "null"
		changed := platform.Fragments{setting}.Other(m.Fragments) != ""
		if added || changed {
			return fmt.Errorf("%w; %s is a setting of the device", forbidden, setting.Name)
		}
	}
	return nil
}

// checkKeys refuses a change of a registration that brings a key, or changes an identity or a
// security mode, unless the caller may change credentials.
func (s *site) checkKeys(r *http.Request, id ids.Object, change []byte) error {
	forbidden := callerOf(r).Must(access.CredentialsWrite)
	if forbidden == nil {
		return nil
	}
	registration, err := s.in(r).Registration(r.Context(), id)
	if err != nil {
		return err
	}
	was := registration.Device
	wanted, _, _ := provision.Draft(change, s.in(r).Rules()) // ChangeRegistration reports the faults
	if !wanted.PSKKey.IsZero() || !wanted.BootstrapPSKKey.IsZero() || changesKeyPair(was, &wanted, change) ||
		differs(wanted.Mode, was.Mode) || differs(wanted.BootstrapMode, was.BootstrapMode) ||
		differs(wanted.PSKID, was.PSKID) || differs(wanted.BootstrapPSKID, was.BootstrapPSKID) {
		return forbidden
	}
	return nil
}

// changesKeyPair reports whether a change brings a private key, or gives or takes a public key that the
// device is known by.
func changesKeyPair(was provision.Device, wanted *provision.Device, change []byte) bool {
	now := was.Draft(change)
	return !wanted.PrivateKey.IsZero() || now.PinnedKey() != was.PinnedKey() || now.BootstrapKey() != was.BootstrapKey() ||
		now.KeepFormerKey != was.KeepFormerKey || (now.UsesKeyPair() || was.UsesKeyPair()) && now.BootstrapSecurity() != was.BootstrapSecurity()
}

// differs reports whether a field is given, and differs from its present value.
func differs[T ~string](wanted, was T) bool { return wanted != "" && wanted != was }

// checkFileRemoval refuses to delete the managed object of a file, unless the caller may delete files.
func (s *site) checkFileRemoval(r *http.Request, id ids.Object) error {
	forbidden := callerOf(r).Must(access.BinaryWrite)
	if forbidden == nil {
		return nil
	}
	m, err := s.in(r).Object(r.Context(), id)
	if err == nil && m.Has(platform.IsBinary) {
		return forbidden
	}
	return err
}
