package subscriptions

import (
	"context"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"slices"

	"dormouse/node/backend"
	"dormouse/node/internal/dataout/target"
	"dormouse/node/system"
)

// sealPlace binds sealed secrets to their subscription.
func (d *definition) sealPlace() []byte {
	return append([]byte("subscription\x00"), d.reader().Key()...)
}

// openTarget returns the subscription's target with its secrets.
func (s *shared) openTarget(d *definition) (target.Config, error) {
	c := d.Record.Target
	if d.Record.Sealed == nil {
		return c, nil
	}
	text, err := s.env.Seal.Open(nil, d.Record.Sealed, d.sealPlace())
	if err != nil || json.Unmarshal(text, &c.Secrets) != nil {
		return d.Record.Target, backend.Refuse(backend.ErrConflict, "The target's secrets cannot be opened with this node's seal keys: enter them again.")
	}
	return c, nil
}

// sealTarget puts a target into the record, with its secrets sealed.
func (s *shared) sealTarget(d *definition, c target.Config) {
	public, secrets := c.Split()
	d.Record.Target, d.Record.Sealed, d.Record.SecretNames = public, nil, secrets.Names()
	if len(d.Record.SecretNames) > 0 {
		text, _ := json.Marshal(secrets) // cannot fail: they are texts
		d.Record.Sealed = s.env.Seal.Seal(nil, text, d.sealPlace())
	}
}

// completeTarget adds the stored secrets that a new target omits, if they are for the same server,
// and checks it. It leaves out those that are named in removed. For a webhook that still has no
// secret it makes one, and also returns that.
func (s *shared) completeTarget(d *definition, c target.Config, removed []string) (_ target.Config, newSecret string, err error) {
	old, err := s.openTarget(d)
	old.Secrets = old.Secrets.Without(removed)
	omitted := func(name string) bool { return !slices.Contains(c.Names(), name) && !slices.Contains(removed, name) }
	if err != nil && c.Type == old.Type && slices.ContainsFunc(d.Record.SecretNames, omitted) {
		return target.Config{}, "", err
	}
	if c, err = c.KeepSecrets(old); err == nil {
		if c.Type == "webhook" && c.Secret == "" && c.PreviousSecret == "" {
			key := make([]byte, 32)
			rand.Read(key) // never fails (crypto/rand)
			newSecret = "whsec_" + base64.StdEncoding.EncodeToString(key)
			c.Secret = newSecret
		}
		if err = c.Check(s.o.Guard); err == nil {
			err = s.checkAtNode(d, &c)
		}
	}
	if err != nil {
		return target.Config{}, "", backend.Refuse(backend.ErrUnprocessable, "target.%v.", err)
	}
	return c, newSecret, nil
}

// Reseal seals the secrets of all subscriptions again that are under an old key, and returns how
// many subscriptions had such secrets.
func (s *Service) Reseal(ctx context.Context) (count int, err error) {
	all, err := s.allDefinitions()
	if err != nil {
		return 0, err
	}
	for _, found := range all {
		if found.Record.Sealed == nil || s.env.Seal.Current(found.Record.Sealed) {
			continue
		}
		_, err := s.edit(ctx, system.NodeIn(found.tenant), found.Name, func(d *definition) error {
			c, err := s.openTarget(d)
			s.sealTarget(d, c)
			return err
		})
		if err != nil && !errors.Is(err, backend.ErrNotFound) {
			return count, fmt.Errorf("subscriptions: sealing the secrets of %s again: %w", found.Name, err)
		}
		count++
	}
	return count, nil
}
