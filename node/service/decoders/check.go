package decoders

import (
	"context"
	"crypto/subtle"
	"encoding/json"
	"fmt"
	"strings"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// CheckSave validates the complete definition of a decoder, and stores nothing. Omitted secrets keep their values.
func (s *Service) CheckSave(ctx context.Context, by *access.Principal, name string, c api.DecoderChange) (r api.ConfigResult, err error) {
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
	if before.Inside == nil || after.keepDays() >= before.keepDays() {
		return ""
	}
	return fmt.Sprintf("its payloads are kept for %d instead of %d days", after.keepDays(), before.keepDays())
}

// CheckRemoval tells whether other tenants use a decoder, and which data its removal would discard.
func (s *Service) CheckRemoval(ctx context.Context, by *access.Principal, name string) (r api.ConfigResult, err error) {
	inheritors, err := s.findInheritors(by.Tenant, name)
	if err != nil || len(inheritors) > 0 {
		return api.ConfigResult{InUse: map[string]string{name: "other tenants use it"}}, err
	}
	err = s.checkExists(by.Tenant, name)
	if err != nil {
		return r, err
	}
	discarded, expiry, err := s.removalLoss(ctx, by.Tenant, name)
	var losses []string
	if discarded > 0 {
		losses = append(losses, fmt.Sprintf("its payloads that have not been decoded (%d) are discarded", discarded))
	}
	if expiry.DataLoss != "" {
		losses = append(losses, expiry.DataLoss)
	}
	r.DataLoss = strings.Join(losses, ", and ")
	return r, err
}
