package client

import (
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/internal/domain/provision"
)

func some[T any](v T) *T { return &v }

// TestConfigs: what an operator says of a device, and what it is given.
func TestConfigs(t *testing.T) {
	key := provision.NewKey([]byte("key"))
	plain := bootstrap.Security{Mode: bootstrap.NoSec}
	sealed := func(identity string) bootstrap.Security {
		return bootstrap.Security{Mode: bootstrap.PSK, Identity: identity, Key: bootstrap.NewSecret([]byte("key"))}
	}
	for name, tc := range map[string]struct {
		device  provision.Device
		servers []bootstrap.Server
		account bootstrap.Account
		offset  *uint16
	}{
		"nothing said": {
			provision.Device{Mode: provision.NoSec},
			[]bootstrap.Server{{URI: "coap://h:5783", ShortID: 1, Security: plain, Lifetime: DefaultLifetime}},
			bootstrap.Account{Security: plain, URI: "coap://h:5683"}, nil,
		},
		"a key that was made": {
			provision.Device{Mode: provision.PSKGenerated, PSKKey: key},
			[]bootstrap.Server{{URI: "coaps://h:5784", ShortID: 1, Security: sealed(testName), Lifetime: DefaultLifetime}},
			bootstrap.Account{Security: plain, URI: "coap://h:5683"}, nil,
		},
		"all of it": {
			provision.Device{
				Mode: provision.PSK, PSKID: "id", PSKKey: key, BootstrapPSKID: "account", BootstrapPSKKey: key, ServerURI: "coaps://a:1",
				GenerateBootstrapServer: provision.Some(true), BootstrapShortServerID: provision.Some(uint16(9)), ShortServerID: provision.Some(uint16(7)),
				Lifetime: provision.Some(time.Minute), MinPeriod: provision.Some(time.Duration(0)), MaxPeriod: provision.Some(time.Hour),
				DisableTimeout: provision.Some(3 * time.Second), NotificationStoring: provision.Some(false), Binding: provision.BindingUQ,
				SecurityInstanceOffset: provision.Some(uint16(0)), ServerPublicKey: []byte{1},
			},
			[]bootstrap.Server{{
				URI: "coaps://a:1", ShortID: 7, Security: bootstrap.Security{Mode: bootstrap.PSK, Identity: "id", Key: bootstrap.NewSecret([]byte("key")), ServerKey: []byte{1}},
				Lifetime: 60, MinPeriod: some(int64(0)), MaxPeriod: some(int64(3600)), DisableTimeout: some(int64(3)), StoreNotifications: some(false), Binding: "UQ",
			}},
			bootstrap.Account{Security: sealed("account"), URI: "coaps://h:5684", Rewrite: true, ShortID: 9}, some(uint16(0)),
		},
		"two servers": {
			provision.Device{Mode: provision.NoSec, Servers: []provision.Server{
				{URI: "coap://a", ShortServerID: provision.Some(uint16(1))},
				{URI: "coaps://b", ShortServerID: provision.Some(uint16(2)), Security: provision.Security{Mode: provision.PSK, PSKID: "id", PSKKey: key}},
			}},
			[]bootstrap.Server{
				{URI: "coap://a", ShortID: 1, Security: plain, Lifetime: DefaultLifetime}, {URI: "coaps://b", ShortID: 2, Security: sealed("id"), Lifetime: DefaultLifetime},
			},
			bootstrap.Account{Security: plain, URI: "coap://h:5683"}, nil,
		},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			serial := w.announce(tc.device)
			got, err := w.boot.Configs.Config(testName)
			if err != nil {
				t.Fatal(err)
			}
			want := &bootstrap.Config{Serial: serial, Servers: tc.servers, Account: tc.account, Offset: tc.offset}
			want.MayGoElsewhere = !strings.Contains(tc.servers[0].URI, "//h:")
			if !reflect.DeepEqual(got, want) {
				t.Errorf("%+v\nwant %+v", got, want)
			}
			if err := got.Validate(); err != nil {
				t.Error(err)
			}
		})
	}
}

// TestNoConfig: strangers get none, nor does a device of which nobody knows a server.
func TestNoConfig(t *testing.T) {
	w := newWorld(t)
	if _, err := w.boot.Configs.Config(testName); !errors.Is(err, bootstrap.ErrUnknown) {
		t.Errorf("a stranger: %v", err)
	}
	w.announce(provision.Device{Mode: provision.NoSec})
	w.boot.Configs.(*Configs).Server = func(bool) string { return "" }
	if _, err := w.boot.Configs.Config(testName); !errors.Is(err, bootstrap.ErrUnconfigured) || !errors.Is(err, errNoServer) {
		t.Errorf("without a server: %v", err)
	}
}

func TestOnlyTheOwnAccountOfADeviceWithANumberGetsTheSender(t *testing.T) {
	for number, want := range map[string]string{"": "", "+49170111": "49171000"} {
		w := newWorld(t)
		w.boot.Configs.(*Configs).SMSSender = func(string) (string, bool, error) { return "49171000", true, nil }
		w.announce(provision.Device{Mode: provision.NoSec, WakeNumber: number, Servers: []provision.Server{
			{URI: "coap://other", ShortServerID: provision.Some(uint16(1))}, {URI: "coap://h:5783", ShortServerID: provision.Some(uint16(2))},
		}})
		got, err := w.boot.Configs.Config(testName)
		if err != nil || got.Servers[0].SMSNumber != "" || got.Servers[1].SMSNumber != want {
			t.Errorf("with the number %q, the configuration is %+v: %v", number, got, err)
		}
	}
}

func TestATriggerWithoutASenderKeepsTheAccount(t *testing.T) {
	for _, sendsTrigger := range []bool{false, true} {
		w := newWorld(t)
		w.boot.Configs.(*Configs).SMSSender = func(string) (string, bool, error) { return "", sendsTrigger, nil }
		w.announce(provision.Device{Mode: provision.NoSec, WakeNumber: "+49170111"})
		got, err := w.boot.Configs.Config(testName)
		if err != nil || got.Servers[0].KeepsSMSNumber != sendsTrigger {
			t.Errorf("with sendsTrigger %t, the configuration is %+v: %v", sendsTrigger, got, err)
		}
	}
}
