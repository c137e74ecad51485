package credentials

import (
	"bytes"
	"encoding/hex"
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/keyring"
	"dormouse/actors/nodeenv"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
	"dormouse/persistence/seal"
)

// begin is now, in a bubble of time in which none has passed yet.
func begin(*testing.T) time.Time { return time.Now() }

// counting is a Sealer that counts.
type counting struct {
	nodeenv.Sealer
	opened int
}

func (c *counting) Open(dst, sealed, data []byte) ([]byte, error) {
	c.opened++
	return c.Sealer.Open(dst, sealed, data)
}

// TestUnknownIdentitiesTakeTheSameSteps: two reads and an opening, whatever
// there is or is not.
func TestUnknownIdentitiesTakeTheSameSteps(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		seal := &counting{Sealer: ring}
		n.env.Seal = seal
		n.add("a", "known", "key", false)
		n.add("b", "other", "key", false)
		n.add("itself", "itself", "key", false)
		i := n.env.Key.Identity([]byte("itself")) // an endpoint that is called like its identity, without a claim
		n.disk.Delete(n.env.Shards.OfIdentity(i), wire.ClassClaim, wire.ClaimKey(i))
		n.storeClaim(keyring.Claim{Identity: "of nobody", Endpoint: "c"})
		n.storeClaim(keyring.Claim{Identity: "of another's", Endpoint: "b"})
		n.knows("known", "key@a") // and the decoy is made
		for _, identity := range []string{"known", "unknown", "", "itself", "of nobody", "of another's", strings.Repeat("x", 65535), "\x00\xff"} {
			n.disk.reads, seal.opened = 0, 0
			key, name, serial, ok := n.newestKey([]byte(identity))
			if n.disk.reads != 2 || seal.opened != 1 {
				t.Errorf("%.20q: %d reads, %d openings", identity, n.disk.reads, seal.opened)
			}
			if known := identity == "known"; ok != known || !known && (key != nil || name != "" || serial != 0) {
				t.Errorf("%.20q: %x, %q, %d, %v", identity, key, name, serial, ok)
			}
		}
	})
}

// A reload may remove the seal key that the decoy was made under.
func TestUnknownIdentityAfterARotation(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for key := range byte(2) {
			n.env.Seal, _ = seal.New(bytes.Repeat([]byte{key}, seal.KeySize))
			if keys, err := n.validKeys([]byte("unknown")); keys != nil || err != nil {
				t.Errorf("under key %d: %v, %v", key, keys, err)
			}
		}
	})
}

// TestNoKeyIsTold: not by an error, not by the log, not by a list.
func TestNoKeyIsTold(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		const secret = "5ec2e7c0ffee"
		var told strings.Builder
		say := func(err error) {
			if err != nil {
				told.WriteString(err.Error())
			}
		}
		say(third(n.Add(background, of("a", "i", secret), false)))
		say(third(n.Add(background, of("a", "i", secret+secret), false)))
		say(third(n.Add(background, of("b", "i", secret), false)))
		list, err := n.List(background, api.Page{Size: 10})
		say(err)
		told.WriteString(strings.Join([]string{list.Items[0].Endpoint, list.Items[0].Identity}, " "))
		n.disk.FailReads(errBroken)
		say(third(n.Add(background, of("b", "j", secret), false)))
		say(n.Remove(background, "a"))
		n.knows("i", "")
		n.disk.FailReads(nil)
		n.spoil("a")
		n.knows("i", "")
		told.WriteString(n.log.String())
		for _, form := range []string{secret, hex.EncodeToString([]byte(secret))} {
			if strings.Contains(told.String(), form) {
				t.Errorf("the key is in %s", told.String())
			}
		}
		if !strings.Contains(n.log.String(), "cannot decrypt the stored key") || !strings.Contains(n.log.String(), errBroken.Error()) {
			t.Errorf("nobody is told what failed: %s", n.log)
		}
	})
}

// spoil turns a bit of a sealed key.
func (n *node) spoil(name string) {
	e := n.env.Key.Endpoint(name)
	shard, key := n.env.Shards.Of(e), wire.EndpointKey(e)
	value, _, _ := n.disk.Get(shard, wire.ClassCredentials, key, nil)
	value[len(value)-1] ^= 1
	n.disk.Put(shard, wire.ClassCredentials, key, value)
}

// TestASpoiltKeyIsReplaced: what does not open is no obstacle to a new one.
func TestASpoiltKeyIsReplaced(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.add("a", "i", "1", false)
		n.spoil("a")
		pass(time.Minute) // the endpoint leaves the memory
		if err := third(n.Add(background, of("a", "i", "1"), false)); !errors.Is(err, api.ErrConflict) {
			t.Error(err)
		}
		n.add("a", "i", "1", true)
		n.knows("i", "1@a")
	})
}

func TestASpoiltKeyIsRotated(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.add("a", "i", "1", false)
		n.spoil("a")
		pass(time.Minute) // the endpoint leaves the memory
		_, err := n.Rotate(background, of("a", "i", "2"))
		if err != nil {
			t.Fatal(err)
		}
		n.knows("i", "2@a")
	})
}

// provisioned stores a registration with a bootstrap account, and its claim.
func (n *node) provisioned(name, identity, key string) {
	e := n.env.Key.Endpoint(name)
	d := provision.Device{
		Endpoint: name, Mode: provision.NoSec, BootstrapMode: provision.PSK,
		BootstrapPSKID: identity, BootstrapPSKKey: provision.NewKey([]byte(key)),
	}
	p := endpoint.Provision{Serial: 7, Device: d.WithoutKeys()}
	p.SealKeys(n.env.Seal, wire.EndpointKey(e), &d)
	n.disk.Put(n.env.Shards.Of(e), wire.ClassProvision, wire.EndpointKey(e), p.Append(nil))
	n.storeClaim(keyring.Claim{Identity: identity, Endpoint: name})
}

// TestBootstrapAccounts: they are found on the bootstrap server's listeners alone, at
// the price of what is unknown.
func TestBootstrapAccounts(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		seal := &counting{Sealer: ring}
		n.env.Seal = seal
		n.provisioned("a", "account", "secret")
		n.add("b", "server", "key", false)
		n.knows("account", "")
		for _, identity := range []string{"account", "server", "unknown", "", "a", "b"} {
			n.disk.reads, seal.opened = 0, 0
			key, name, serial, ok := n.newestBootstrapKey([]byte(identity))
			if n.disk.reads != 3 || seal.opened != 1 { // the claim, the configuration and the key ring
				t.Errorf("%q: %d reads, %d openings", identity, n.disk.reads, seal.opened)
			}
			switch {
			case identity == "account":
				if !ok || string(key) != "secret" || name != "a" || serial != 7 {
					t.Errorf("%q, %q, %d, %v", key, name, serial, ok)
				}
			case ok || key != nil || name != "" || serial != 0:
				t.Errorf("%q: %q, %q, %d, %v", identity, key, name, serial, ok)
			}
		}
	})
}
