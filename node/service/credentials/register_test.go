package credentials

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"dormouse/actors/endpoint"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
	"dormouse/node/api"
)

// device has a key of its own for each connection that it is given an identity for.
func device(name, server, account string) provision.Device {
	d := provision.Device{Endpoint: name, Mode: provision.NoSec}
	if server != "" {
		d.Mode, d.PSKID, d.PSKKey = provision.PSK, server, provision.NewKey([]byte("key of "+server))
	}
	if account != "" {
		d.BootstrapMode, d.BootstrapPSKID, d.BootstrapPSKKey = provision.PSK, account, provision.NewKey([]byte("account "+account))
	}
	return d
}

// last is the serial of the newest call.
var last uint64

func (n *node) register(tenant string, d provision.Device) error {
	last++
	return n.In(tenant).Announce(background, n.of(d.Endpoint), endpoint.Announce{Device: d, Serial: last})
}

// TestRegister: what an operator says of a device opens both of its connections; whoever
// has a name or an identity keeps it, whatever tenant he is of.
func TestRegister(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		for _, d := range []provision.Device{device("a", "i", "j"), device("b", "both", "both"), device("c", "", ""), device("d", "", "account")} {
			if err := n.register("lamps", d); err != nil {
				t.Fatalf("%s: %v", d.Endpoint, err)
			}
		}
		n.knows("i", "key of i@a")
		n.knows("both", "key of both@b")
		n.knows("j", "")
		n.sweepAll()
		for identity, holder := range map[string]string{"i": "a", "j": "a", "both": "b", "account": "d"} {
			if got := n.claimed(identity); got != holder {
				t.Errorf("%s is claimed by %q", identity, got)
			}
		}
		if key, name, _, ok := n.newestBootstrapKey([]byte("j")); !ok || string(key) != "account j" || name != "a" {
			t.Errorf("%q, %q, %v", key, name, ok)
		}
		for _, tc := range []struct {
			device provision.Device
			field  string
		}{
			{device("a", "", ""), "endpointId"},
			{device("e", "i", "k"), "lwm2mPskId"},
			{device("e", "j", ""), "lwm2mPskId"},
			{device("e", "k", "i"), "bootstrapPskId"},
			{device("e", "", "account"), "bootstrapPskId"},
			{provision.Device{Endpoint: "both", Mode: provision.PSKGenerated}, "endpointId"},
		} {
			for _, tenant := range []string{"", "lamps", "meters"} {
				if err := n.register(tenant, tc.device); !errors.Is(err, api.ErrConflict) || !strings.Contains(err.Error(), ": "+tc.field+" ") {
					t.Errorf("%s by %q: %v", tc.device.Endpoint, tenant, err)
				}
			}
			if err := n.In("").give(background, n.of("x"), "x", []string{"i"}, nil); err == nil {
				t.Error("an identity of another tenant's is free")
			}
		}
		for _, free := range []string{"e", "k"} {
			if got := n.claimed(free); got != "" {
				t.Errorf("%s is claimed by %q", free, got)
			}
		}
		n.check()

		// The same call again is no duplicate.
		d := device("f", "f", "")
		if err := n.register("", d); err != nil {
			t.Fatal(err)
		}
		if err := n.Announce(background, n.of(d.Endpoint), endpoint.Announce{Device: d, Serial: last}); err != nil {
			t.Errorf("the same call: %v", err)
		}
		// Once the devices are removed, only the records of their deletion are left.
		for _, name := range []string{"a", "b", "c", "d", "f"} {
			if err := n.Delete(background, n.of(name), name); err != nil {
				t.Error(err)
			}
		}
		n.disk.forgetMarks()
		if left := n.disk.Count(); left != 4 || n.disk.Count(wire.ClassDeletion) != 4 {
			t.Errorf("%d records are left, instead of one deletion for each device with a key", left)
		}
	})
}

// TestGeneratedKey: nobody gives it, and the credentials have the one that bootstrap
// writes.
func TestGeneratedKey(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		if err := n.register("", provision.Device{Endpoint: "g", Mode: provision.PSKGenerated, ServerURI: "coaps://h"}); err != nil {
			t.Fatal(err)
		}
		key, name, _, ok := n.newestKey([]byte("g"))
		if !ok || name != "g" || len(key) != generatedKey {
			t.Fatalf("%x, %q, %v", key, name, ok)
		}
		if got := n.said("g").PSKKey.Bytes(); string(got) != string(key) {
			t.Errorf("bootstrap writes %x, the server wants %x", got, key)
		}
	})
}

// said is the device as its operator registered it, with its keys.
func (n *node) said(name string) provision.Device {
	n.Helper()
	e := n.env.Key.Endpoint(name)
	p, found, err := n.provisionOf(n.state, e)
	if err != nil || !found {
		n.Fatalf("%s is not registered: %v", name, err)
	}
	d, err := p.Open(n.env.Seal, wire.EndpointKey(e))
	if err != nil {
		n.Fatal(err)
	}
	return d
}

// TestAtOnce: of many that register the same at once one does.
func TestAtOnce(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		const many = 20
		for name, of := range map[string]func(i int) provision.Device{
			"the same":     func(int) provision.Device { return device("s", "s", "s2") },
			"one endpoint": func(i int) provision.Device { return device("e", "e"+string(rune('a'+i)), "") },
			"one identity": func(i int) provision.Device { return device("i"+string(rune('a'+i)), "i", "") },
			"two in either order": func(i int) provision.Device {
				p := []string{"x", "y"}
				return device("x"+string(rune('a'+i)), p[i%2], p[1-i%2])
			},
			"of different tenants": func(i int) provision.Device { return device("t", "t", "") },
		} {
			errs := make([]error, many)
			tenants := []string{"", ""}
			if strings.Contains(name, "tenants") {
				tenants[1] = "lamps"
			}
			serials := last
			last += many
			for i := range many {
				go func() {
					errs[i] = n.In(tenants[i%2]).Announce(background, n.of(of(i).Endpoint), endpoint.Announce{Device: of(i), Serial: serials + uint64(i) + 1})
				}()
			}
			pass(2 * patience)
			synctest.Wait()
			if got := outcome(errs); got != "1 done, 19 conflict, 0 busy" {
				t.Errorf("%s: %s %v", name, got, errs[slices.IndexFunc(errs, func(err error) bool { return err != nil })])
			}
		}
		n.check()
	})
}

// TestOnNotice: the old key is good until the new one is used, and where both have one
// identity a handshake gets all valid keys, the newest first.
func TestOnNotice(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		n.add("a", "i", "old", false)
		if _, err := n.Rotate(background, platform.NewCredentials{Endpoint: "a", Identity: "j", Key: []byte("new")}); err != nil {
			t.Fatal(err)
		}
		n.knows("i", "old@a")
		n.knows("j", "new@a")
		if err := third(n.Add(background, of("b", "i", "x"), false)); !errors.Is(err, api.ErrConflict) {
			t.Errorf("an identity on notice is free: %v", err)
		}

		n.add("s", "s", "old", false)
		for _, key := range []string{"never used", "new"} {
			if _, err := n.Rotate(background, of("s", "s", key)); err != nil {
				t.Fatal(err)
			}
		}
		keys, err := n.validKeys([]byte("s"))
		var got []string
		for _, k := range keys {
			got = append(got, string(k.Secret))
		}
		if err != nil || !slices.Equal(got, []string{"new", "never used", "old"}) {
			t.Errorf("the valid keys are %q, %v", got, err)
		}
		if _, err := n.Rotate(background, of("nobody", "n", "x")); !errors.Is(err, api.ErrNotFound) {
			t.Errorf("of nobody: %v", err)
		}
	})
}

// TestRotationReachesTheRegistration: bootstrap writes what the server wants.
func TestRotationReachesTheRegistration(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		if err := n.register("", device("a", "i", "")); err != nil {
			t.Fatal(err)
		}
		if _, err := n.Rotate(background, of("a", "j", "new")); err != nil {
			t.Fatal(err)
		}
		if d := n.said("a"); d.PSKID != "j" || string(d.PSKKey.Bytes()) != "new" {
			t.Errorf("%+v", d)
		}
		if err := n.Remove(background, "a"); !errors.Is(err, api.ErrConflict) {
			t.Errorf("credentials of a registered device are taken away: %v", err)
		}
		if err := n.register("", device("c", "", "")); err != nil {
			t.Fatal(err)
		}
		if err := third(n.Add(background, of("c", "c", "x"), true)); !errors.Is(err, api.ErrConflict) {
			t.Errorf("credentials of one with NO_SEC: %v", err)
		}
	})
}
