package subscriptions

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"encoding/json"
	"slices"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/target"
)

// associatedData returns the associated data with which a subscription's secrets are encrypted. It ensures
// that the secrets cannot be decrypted as those of another subscription.
func (d *definition) associatedData() []byte {
	return append([]byte("subscription\x00"), d.reader().Key()...)
}

// openTarget returns the subscription's target configuration with its secrets decrypted. If decryption
// fails, it returns the configuration without secrets, and an error.
func (s *shared) openTarget(d *definition) (target.Config, error) {
	c := d.Record.Target
	if d.Record.Sealed == nil {
		return c, nil
	}
	text, err := s.env.Seal.Open(nil, d.Record.Sealed, d.associatedData())
	if err != nil || json.Unmarshal(text, &c.Secrets) != nil {
		return d.Record.Target, api.Refuse(api.ErrConflict, "The target's secrets cannot be decrypted with this node's seal keys. Enter the secrets again.")
	}
	return c, nil
}

// sealTarget stores the target configuration c in the subscription's record, and encrypts its secrets.
func (s *shared) sealTarget(d *definition, c target.Config) {
	public, secrets := c.Split()
	former := d.Record.Sealed
	d.Record.Target, d.Record.Sealed, d.Record.SecretNames = public, nil, secrets.Names()
	if len(d.Record.SecretNames) > 0 {
		text, _ := json.Marshal(secrets) // cannot fail, because the secrets are strings
		d.Record.Sealed = former         // unchanged secrets keep their version; see api.SecretsVersion
		formerText, err := s.env.Seal.Open(nil, former, d.associatedData())
		if err != nil || !bytes.Equal(formerText, text) || !s.env.Seal.Current(former) {
			d.Record.Sealed = s.env.Seal.Seal(nil, text, d.associatedData())
		}
	}
}

// completeTarget fills in the secrets of a subscription's new target configuration c, and validates the
// result. A secret that c omits is copied from the stored configuration, unless the target's server has
// changed or the argument removed names that secret. If a webhook still has no signing secret, completeTarget
// generates one and also returns it as newSecret.
func (s *shared) completeTarget(d *definition, c target.Config, removed []string) (_ target.Config, newSecret string, err error) {
	old, err := s.openTarget(d)
	old.Secrets = old.Secrets.Without(removed)
	omitted := func(name string) bool { return !slices.Contains(c.Names(), name) && !slices.Contains(removed, name) }
	if err != nil && c.Type == old.Type && slices.ContainsFunc(d.Record.SecretNames, omitted) {
		return target.Config{}, "", err
	}
	c, err = c.ProtectCredentials(old)
	if err == nil {
		if c.Type == "webhook" && c.Secret == "" && c.PreviousSecret == "" {
			key := make([]byte, 32)
			rand.Read(key) // crypto/rand.Read never fails
			newSecret = "whsec_" + base64.StdEncoding.EncodeToString(key)
			c.Secret = newSecret
		}
		err = c.Check(s.o.Guard)
		if err == nil {
			err = s.checkAtNode(d, &c)
		}
	}
	if err != nil {
		return target.Config{}, "", refuseTarget(err)
	}
	return c, newSecret, nil
}

func sealedFields(tenant string, stored *system.Defined[record]) []system.SealedField {
	d := definition{*stored, access.Stored(tenant)}
	return []system.SealedField{{Value: &stored.Record.Sealed, Place: d.associatedData()}}
}

// refuseTarget turns an error about a target into a refusal that names the field by its path in the subscription.
func refuseTarget(err error) error {
	if wrong, ok := err.(*target.FieldError); ok {
		return api.RefuseField(api.ErrUnprocessable, "target."+wrong.Field, "%v.", wrong.Reason)
	}
	return api.Refuse(api.ErrUnprocessable, "target.%v.", err)
}
