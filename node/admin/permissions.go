package admin

import (
	"net/http"
	"net/url"
	"slices"

	"dormouse/actors/connector"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/api/access"
)

// Some requests have the same effect as a route that requires more permissions than their own route.
// The checks in this file require the permissions of that other route. docs/logins.md lists these
// cases.

// connectorChanges authorizes a new operation for the connector device, the managed object that represents
// the server and accepts maintenance commands. It returns an audit entry for each command that changes
// devices, and an error if the caller lacks the permission for such changes. For an operation of any other
// device, it returns nil.
func (s *site) connectorChanges(r *http.Request, n platform.NewOperation) (changes []access.Record, err error) {
	by := callerOf(r)
	if n.Device != s.Bulk(by.Tenant).Connector() {
		return nil, nil
	}
	commands, _ := connector.Parse(n.Text) // the connector device itself rejects an invalid text
	for _, c := range commands {
		device := platform.DevicesPath + "/" + url.PathEscape(c.Endpoint)
		change := access.Record{Activity: "devices.migrated", What: platform.DevicesPath, After: map[string]string{"command": c.Text}}
		switch c.Verb {
		case connector.Help:
			continue
		case connector.Cleanup:
			change.Activity = "device.released"
			change.What = device + "/release"
		case connector.Invalidate:
			change.Activity = "device.invalidated"
			change.What = device + "/invalidate"
		case connector.InvalidateByID:
			change.Activity = "device.invalidated"
			change.What = platform.DeviceAddress(c.Registration.Endpoint.Object().String(), "invalidate")
		}
		changes = append(changes, change)
	}
	if len(changes) == 0 {
		return nil, nil
	}
	return changes, by.Must(access.DeviceAdmin)
}

// audit writes the audit entry for a change that has already been made. If writing fails, the error is
// logged and the change remains in effect.
func (s *site) audit(r *http.Request, change access.Record) {
	if err := s.Access.Record(r.Context(), callerOf(r), change); err != nil {
		s.logUnrecorded(r, change, err)
	}
}

func (s *site) logUnrecorded(r *http.Request, change access.Record, err error) {
	s.Logger.Error("a change was applied, but its audit record could not be written", "who", callerOf(r).Actor(), "did", change.Activity, "to", change.What, "error", err)
}

// checkSettings protects the device settings that are also exposed as fields of the device's managed object.
// It rejects an inventory update that changes one of them, unless the caller has the DeviceAdmin permission.
// Sending back unchanged values is always allowed.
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
			return platform.Messagef("%w; %s is part of the device configuration", forbidden, platform.Field(setting.Name))
		}
	}
	return nil
}

// checkKeys requires the permission to change credentials if a change of a device's configuration affects its
// security. That is the case if the change contains a key, or alters an identity or a security mode.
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
	wanted, _, _ := provision.Draft(change, s.in(r).Rules()) // ChangeRegistration reports validation errors
	if !wanted.PSKKey.IsZero() || !wanted.BootstrapPSKKey.IsZero() || changesKeyPair(was, &wanted, change) ||
		differs(wanted.Mode, was.Mode) || differs(wanted.BootstrapMode, was.BootstrapMode) ||
		differs(wanted.PSKID, was.PSKID) || differs(wanted.BootstrapPSKID, was.BootstrapPSKID) {
		return forbidden
	}
	return nil
}

// changesKeyPair reports whether a change of a device's configuration affects the device's key pair. That is
// the case if the change contains a private key, adds or removes a public key that identifies the device, or
// alters how such a key is used.
func changesKeyPair(was provision.Device, wanted *provision.Device, change []byte) bool {
	now := was.Draft(change)
	return !wanted.PrivateKey.IsZero() || now.PinnedKey() != was.PinnedKey() || now.BootstrapKey() != was.BootstrapKey() ||
		now.KeepFormerKey != was.KeepFormerKey || (now.UsesKeyPair() || was.UsesKeyPair()) && now.BootstrapSecurity() != was.BootstrapSecurity()
}

// setsKey reports whether a change of a device's configuration contains a secret key, or changes a public key that identifies
// the device.
func setsKey(was provision.Device, change []byte, rules provision.Rules) bool {
	wanted, _, _ := provision.Draft(change, rules) // ChangeRegistration reports validation errors
	now := was.Draft(change)
	return !wanted.PSKKey.IsZero() || !wanted.BootstrapPSKKey.IsZero() || !wanted.PrivateKey.IsZero() ||
		now.PinnedKey() != was.PinnedKey() || now.BootstrapKey() != was.BootstrapKey()
}

// differs reports whether a request changes a string setting: the requested value (wanted) is not empty, and
// differs from the current value (was).
func differs[T ~string](wanted, was T) bool { return wanted != "" && wanted != was }

// checkFileRemoval rejects the deletion of a managed object that holds a file, unless the caller may
// delete files.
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
