package subscriptions

import (
	"cmp"
	"context"
	"crypto/subtle"
	"encoding/json"
	"errors"
	"fmt"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
)

// CheckSave validates the complete definition of a subscription, and stores nothing. Omitted secrets keep their values.
// The selection may name groups that do not exist yet.
func (s *Service) CheckSave(ctx context.Context, by *access.Principal, name string, c Change) (r api.ConfigResult, err error) {
	if err := system.CheckName(name); err != nil {
		return r, err
	}
	if c.Target == nil {
		return r, api.RefuseField(api.ErrUnprocessable, "target", "is required.")
	}
	if c.Kinds == nil {
		return r, api.RefuseField(api.ErrUnprocessable, "kinds", "is required.")
	}
	old, err := s.findFor(by, name)
	exists := err == nil
	if !exists && !errors.Is(err, api.ErrNotFound) {
		return r, err
	}
	d := old
	d.Name = name
	d.Record.RateLimit = 0
	if c.Filter == nil {
		c.Filter = new("")
	}
	c.Selection = cmp.Or(c.Selection, new(platform.AllDevices))
	d.Record.IncludeUnknown = false
	d.Record.Attributes = nil
	if _, err := s.applyChange(nil, by, &d, &c); err != nil {
		return r, err
	}
	r.SecretsDiffer = subtle.ConstantTimeCompare(s.encodeSecrets(&old), s.encodeSecrets(&d)) == 0
	binder := s.use.In(ctx, d.tenant)
	if exists && d.Record.mayNarrow(&old.Record, binder) {
		if n := s.countUnsent(ctx, &old, unsentScope{}); n.Changes > 0 || n.Incomplete {
			r.DataLoss = "its " + n.describeChanges() + " are discarded unless they match the new kinds and filter"
		}
	}
	r.Item, err = json.Marshal(d.present(binder))
	return r, err
}

// encodeSecrets returns a subscription's secrets for a comparison. Secrets that cannot be decrypted count as absent.
func (s *Service) encodeSecrets(d *definition) []byte {
	c, _ := s.openTarget(d)
	text, _ := json.Marshal(c.Secrets) // cannot fail, because the secrets are strings
	return text
}

// CheckRemoval tells which messages the removal of a subscription would discard.
func (s *Service) CheckRemoval(ctx context.Context, by *access.Principal, name string) (r api.ConfigResult, err error) {
	d, err := s.findFor(by, name)
	if err != nil {
		return r, err
	}
	if n := s.countUnsent(ctx, &d, unsentScope{}); n.Changes+n.DeadLetters > 0 || n.Incomplete {
		r.DataLoss = fmt.Sprintf("its %s and dead letters (%d) are discarded", n.describeChanges(), n.DeadLetters)
	}
	return r, nil
}

func (n unsent) describeChanges() string {
	if n.Incomplete {
		return fmt.Sprintf("unsent changes (%d or more)", n.Changes)
	}
	return fmt.Sprintf("unsent changes (%d)", n.Changes)
}
