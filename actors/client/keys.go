package client

import (
	"errors"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
)

var errKeysChanging = storeError{errors.New("a change of the device's keys is being committed")}

// withNewKeys adapts a stored configuration to a rotation of the device's keys.
func (c *Client) withNewKeys(stored *bootstrap.Config) (*bootstrap.Config, error) {
	ring := c.endpoint.KeyRing()
	if ring.IsZero() {
		return stored, nil
	}
	if c.endpoint.IsConfigurationOutdated(stored.Serial) { // it may have a key that is no longer valid
		return nil, errKeysChanging
	}
	config := *stored
	config.Account.HoldsKeyBack = c.shard.Env.AwaitsBackup(&ring)
	config.Account.HasNewKey = ring.WritesBootstrapKey() && !config.Account.HoldsKeyBack
	return &config, nil
}

// followKeys tells the key ring what the bootstrap has done in this event. That is committed before any key is sent.
func (a *account) followKeys(now time.Time, fx *endpoint.Effects) {
	disclosed := a.own.Disclosed
	result := a.own.Result
	if disclosed != bootstrap.NoKeys && !a.delivered.IsZero() { // this bootstrap replaces the record that shows the delivery
		a.endpoint.NoteUnseenDelivery(a.delivered, fx)
	}
	if disclosed != bootstrap.NoKeys {
		a.endpoint.OfferSecrets(now, a.mayGoElsewhere, fx)
	}
	if a.mayGoElsewhere && a.own.SendsSecurity {
		a.endpoint.NoteUnseenDelivery(now, fx)
	}
	if disclosed == bootstrap.NoKeys && result == nil {
		return
	}
	a.endpoint.ChangeKeyRing(func(r *keyring.Ring) {
		if disclosed != bootstrap.NoKeys {
			r.Offer(disclosed == bootstrap.AllKeys)
		}
		switch {
		case result == nil || !result.IsAnswered: // the device may have lost power before it stored the keys
		case result.Reason == "":
			r.Bootstrapped(result.TookAccount)
			r.Delivery.IsRefused = (result.KeptAccount || result.OmittedKey) && r.Bootstrap.Progress == keyring.Offered
			r.Delivery.LacksAccount = r.Delivery.IsRefused && result.OmittedKey
		default:
			r.Delivery.IsRefused = true
		}
	}, fx)
}

// acceptsKey reports whether the bootstrap key with the given serial number is valid. p is the stored configuration.
func (a *account) acceptsKey(p *endpoint.Provision, serial uint64) bool {
	ring := a.endpoint.KeyRing()
	return p.Serial == serial && !a.endpoint.IsConfigurationOutdated(serial) || ring.Bootstrap.Accepts(serial)
}

// closeRetired ends the DTLS session if its key is no longer valid, even in the middle of a bootstrap.
func (a *account) closeRetired(now time.Time, fx *endpoint.Effects) {
	if fx.Failed == nil && a.r.State != nil && !a.current() {
		a.closeSecure(fx)
		a.keep(now, fx)
	}
}

// closeReplaced is closeRetired for an edit of the device configuration that has replaced the bootstrap key. Other edits
// let a running bootstrap finish.
func (c *Client) closeReplaced(now time.Time, edit *endpoint.Announce, fx *endpoint.Effects) {
	if fx.Failed != nil {
		return
	}
	ended := c.endpoint.KeyRing().Bootstrap.Ended
	if len(ended) > 0 && ended[0].Serial == edit.Before {
		c.account().closeRetired(now, fx)
	}
}
