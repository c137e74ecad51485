package client

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/actors/bootstrap"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/provision"
)

// DefaultLifetime is that of the registrations which bootstrap configures, in seconds,
// where the device's own says nothing (platform 18).
const DefaultLifetime = 432000

var errNoServer = errors.New("the device configuration does not specify an LwM2M server, and the node was started without --public-host")

// Configs makes what a device is given of the registration that its operator wrote
// (bootstrap.Configs). It must be asked where the shard of the endpoint is led.
type Configs struct {
	Env *endpoint.Env
	// Server and Bootstrap are the URIs by which devices reach the LwM2M server and the
	// bootstrap server of this cluster, over DTLS or not; "" where that is not known.
	Server, Bootstrap func(secure bool) string
	// Certificates are those of the cluster; nil: there are none.
	Certificates Certificates
	// SMSSender returns the MSISDN from which a tenant, given by its stored name, wakes its devices, or "" if it is not known.
	// It also reports whether the tenant wakes them with an LwM2M trigger. It may be nil.
	SMSSender func(tenant string) (number string, sendsTrigger bool, err error)
}

// readProvision reads what the operator said of an endpoint, its keys sealed.
func readProvision(env *endpoint.Env, id ids.Endpoint) (p endpoint.Provision, found bool, err error) {
	raw, found, err := env.State.Get(env.Shards.Of(id), wire.ClassProvision, wire.EndpointKey(id), nil)
	if err != nil {
		err = storeError{err}
	} else if found {
		p, err = endpoint.ParseProvision(raw)
	}
	if err != nil {
		return p, false, fmt.Errorf("endpoint %016x: cannot read the device configuration: %w", uint64(id), err)
	}
	return p, found, nil
}

// Config implements bootstrap.Configs.
func (c *Configs) Config(name string) (*bootstrap.Config, error) {
	id := c.Env.Key.Endpoint(name)
	p, found, err := readProvision(c.Env, id)
	if err != nil {
		return nil, err
	}
	if !found || p.Device.Endpoint != name {
		return nil, bootstrap.ErrUnknown
	}
	d, err := p.Open(c.Env.Seal, wire.EndpointKey(id))
	if err != nil {
		return nil, err
	}
	out := &bootstrap.Config{
		Serial:   p.Serial,
		Account:  c.account(&d),
		ReadBack: d.LogLevel == provision.LogVerbose,
	}
	if a := &out.Account; a.Rewrite && d.BootstrapSecurity().UsesKeyPair() {
		if err := c.addOurCertificate(&a.Security, "", a.URI, true); err != nil {
			return nil, err
		}
	}
	if o := d.SecurityInstanceOffset; o.Given {
		out.Offset = &o.Value
	}
	if len(d.Servers) == 0 && d.ServerURI == "" {
		if d.ServerURI = c.Server(d.Mode != provision.NoSec); d.ServerURI == "" {
			return nil, fmt.Errorf("%w: %w", bootstrap.ErrUnconfigured, errNoServer)
		}
	}
	for _, s := range d.LwM2MServers() {
		server := serverOf(&d, &s)
		if s.Security.Mode.UsesKeyPair() {
			if server.Security, err = c.serverKeyPair(&d, s.URI); err != nil {
				return nil, err
			}
		}
		out.Servers = append(out.Servers, server)
	}
	out.MayGoElsewhere = !slices.ContainsFunc(out.Servers, c.isOwnServer)
	if d.WakeNumber != "" && c.SMSSender != nil {
		own := max(slices.IndexFunc(out.Servers, c.isOwnServer), 0) // a device finds the account of an SMS by its sender
		err = c.addSMSSender(&out.Servers[own], id)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the sender of the SMS that wakes the device: %w", storeError{err})
	}
	return out, nil
}

// addSMSSender makes a device's account at the server s accept the SMS with which the device's tenant wakes it.
func (c *Configs) addSMSSender(s *bootstrap.Server, id ids.Endpoint) error {
	raw, found, err := c.Env.State.Get(c.Env.Shards.Of(id), wire.ClassRegistration, wire.EndpointKey(id), nil)
	if err != nil || !found {
		return err
	}
	record, err := endpoint.ParseRegistration(raw)
	if err != nil {
		return err
	}
	number, sendsTrigger, err := c.SMSSender(record.Tenant)
	s.SMSNumber = number
	s.KeepsSMSNumber = number == "" && sendsTrigger
	return err
}

// account is how the device reaches the bootstrap server.
func (c *Configs) account(d *provision.Device) bootstrap.Account {
	a := bootstrap.Account{
		Security: bootstrap.Security{Mode: bootstrap.NoSec},
		Rewrite:  d.GenerateBootstrapServer.Value, ShortID: d.BootstrapShortServerID.Value,
	}
	if d.BootstrapSecurity() == provision.PSK {
		a.Security = psk(d.BootstrapIdentity(), d.BootstrapPSKKey)
	} else if mode, usesKeyPair := keyPairModes[d.BootstrapSecurity()]; usesKeyPair {
		a.Mode = mode
	}
	a.URI = c.Bootstrap(a.Mode != bootstrap.NoSec)
	return a
}

func psk(identity string, key provision.Key) bootstrap.Security {
	return bootstrap.Security{Mode: bootstrap.PSK, Identity: identity, Key: bootstrap.NewSecret(key.Bytes())}
}

func serverOf(d *provision.Device, s *provision.Server) bootstrap.Server {
	out := bootstrap.Server{
		URI: s.URI, ShortID: s.ShortServerID.Value, Security: bootstrap.Security{Mode: bootstrap.NoSec},
		Lifetime:  int64(s.Lifetime.Or(DefaultLifetime*time.Second) / time.Second),
		MinPeriod: seconds(s.MinPeriod), MaxPeriod: seconds(s.MaxPeriod), DisableTimeout: seconds(s.DisableTimeout),
		Binding: string(s.Binding),
	}
	if s.Security.Mode != provision.NoSec {
		out.Security = psk(s.Security.PSKID, s.Security.PSKKey)
	}
	if s.NotificationStoring.Given {
		out.StoreNotifications = &s.NotificationStoring.Value
	}
	out.ServerKey = d.ServerPublicKey
	return out
}

func seconds(d provision.Optional[time.Duration]) *int64 {
	if !d.Given {
		return nil
	}
	s := int64(d.Value / time.Second)
	return &s
}
