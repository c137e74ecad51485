package decoders

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"

	"dormouse/actors/access"
	"dormouse/node/backend"
	"dormouse/node/internal/configcheck"
	"dormouse/node/system"
)

// CheckSave validates the complete definition of a decoder, and stores nothing. Omitted secrets keep their values.
func (s *Service) CheckSave(ctx context.Context, by *access.Principal, name string, c backend.DecoderChange) (r configcheck.Result, err error) {
	if err := checkName(name); err != nil {
		return r, err
	}
	old, whose, found, err := s.findDefinition(access.Stored(by.Tenant), name)
	if err != nil {
		return r, err
	}
	var own record
	if whose == by.Tenant {
		own = record{URL: old.Record.URL, Secret: old.Record.Secret, Authorization: old.Record.Authorization}
	}
	d := system.Defined[record]{Name: name, Record: own}
	if err := s.changeRecord(ctx, by.Tenant, &d, false, &c); err != nil {
		return r, err
	}
	r.SecretsDiffer = !s.sameSecret(own.Secret, d.Record.Secret, secretAssociatedData(by.Tenant, name)) ||
		!s.sameSecret(own.Authorization, d.Record.Authorization, authorizationAssociatedData(by.Tenant, name))
	if found {
		r.DataLoss = describeShorterKeep(&old.Record, &d.Record)
	}
	r.Item, err = json.Marshal(presentWithScript(d, false))
	return r, err
}

// sameSecret reports whether two encrypted secrets, each of which may be absent, are equal.
func (s *Service) sameSecret(a, b, associatedData []byte) bool {
	if a == nil || b == nil {
		return a == nil && b == nil
	}
	a, errA := s.o.Env.Seal.Open(nil, a, associatedData)
	b, errB := s.o.Env.Seal.Open(nil, b, associatedData)
	return errA == nil && errB == nil && subtle.ConstantTimeCompare(a, b) == 1
}

// describeShorterKeep returns "" unless replacing a decoder's definition would delete its payloads earlier.
func describeShorterKeep(before, after *record) string {
	days := defaultKeepDays
	if after.Inside != nil {
		days = after.Inside.KeepDays
	}
	if before.Inside == nil || days >= before.Inside.KeepDays {
		return ""
	}
	return fmt.Sprintf("its payloads are kept for %d instead of %d days", days, before.Inside.KeepDays)
}

// CheckRemoval tells whether other tenants use a decoder, and which data its removal would discard.
func (s *Service) CheckRemoval(ctx context.Context, by *access.Principal, name string) (r configcheck.Result, err error) {
	inheritors, err := s.findInheritors(by.Tenant, name)
	if err != nil || len(inheritors) > 0 {
		return configcheck.Result{InUse: map[string]string{name: "other tenants use it"}}, err
	}
	shown, err := s.Decoder(ctx, by.Tenant, name)
	if err != nil {
		return r, err
	}
	if n := *shown.Waiting + *shown.Dead; n > 0 {
		return configcheck.Result{DataLoss: fmt.Sprintf("its payloads that have not been decoded (%d) are discarded", n)}, nil
	}
	var successor system.Defined[record]
	old, _, err := kind.Get(s.o.Group, by.Tenant, name)
	if err == nil && by.Tenant != access.Management {
		successor, _, err = kind.Get(s.o.Group, access.Management, name)
	}
	r.DataLoss = describeShorterKeep(&old.Record, &successor.Record)
	return r, err
}

// confirmRemoval returns an error if the removal of a decoder would discard payloads, and the sender of the request has not
// confirmed that. An inherited decoder of the same name takes the payloads over.
func (s *Service) confirmRemoval(ctx context.Context, tenant, name string) error {
	_, isInherited, err := kind.Get(s.o.Group, access.Management, name)
	if err != nil || isInherited && tenant != access.Management || backend.IsConfirmed(ctx, configcheck.DiscardPayloads) {
		return err
	}
	shown, err := s.Decoder(ctx, tenant, name)
	if err != nil {
		return err
	}
	return backend.RequireConfirmation(ctx, configcheck.Discarding(*shown.Waiting+*shown.Dead, "the decoder "+name)...)
}
