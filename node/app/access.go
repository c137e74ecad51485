package app

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/cluster/shards"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/claims"
	"dormouse/node/core/system"
	"dormouse/node/ops/backup"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/login"
	"dormouse/node/service/settings"
	"dormouse/persistence/store"
)

// openAccess joins logins, and what tenants define, to the system group.
func (a *App) openAccess(given Options) error {
	group := system.New(system.Options{Store: systemStore{a}, Door: a.door})
	a.lastBackup = backup.NewTracker(group)
	a.claims = claims.New(group)
	a.selections = a.newSelections()
	a.preferences = settings.NewPreferences(group, a.selections)
	a.protocols = devicetypes.New(group, a.selections, a.logger)
	if err := a.newDecoders(group); err != nil {
		return err
	}
	a.protocols.CreateDecodersWith(a.decoders.PutWithoutHarm)
	o := login.Options{Group: group, Log: a.logger, ClearTenantName: a.clearTenantName, Cost: given.PasswordCost}
	o.Sealer = func() nodeenv.Sealer { return a.env.Seal }
	o.SignOn = a.signOnSettings()
	o.SettingsForTenant = a.settingsForTenant
	o.PublicHost = a.config.PublicHost
	public, err := url.Parse(a.config.PublicURL)
	if err == nil && public.Host != "" {
		o.PublicHost = public.Hostname()
	}
	if a.config.Cluster != "" {
		o.StoredIndex = func(ctx context.Context) (uint64, error) { return a.engine.StoredIndex(ctx, ids.System) }
	}
	if err := a.config.SingleSignOn.Check(a.config.OIDCIssuer); err != nil {
		return err
	}
	if c := a.config; c.OIDCIssuer != "" && (c.OIDCAudience != "" || c.SingleSignOn.ClientID == "") {
		if c.OIDCAudience == "" {
			return errors.New("oidc-audience is required with oidc-issuer; without it, tokens issued for other applications would be accepted")
		}
		names := login.OIDCNames(c.OIDCNames)
		o.Bearer = login.NewOIDCVerifier(login.OIDCOptions{Issuer: c.OIDCIssuer, Audience: c.OIDCAudience, TenantClaim: c.OIDCTenantClaim, UserClaim: c.OIDCUserClaim, Names: &names})
	}
	a.access = login.New(o)
	return nil
}

// systemStore is the system group as node/core/system has it.
type systemStore struct{ a *App }

// Get implements system.Store.
func (g systemStore) Get(shard ids.Shard, class wire.Class, key, dst []byte) ([]byte, bool, error) {
	return g.a.store.Get(shard, class, key, dst)
}

// Scan implements system.Store.
func (g systemStore) Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	return g.a.store.Scan(shard, class, from, to, reverse, f)
}

// Lead implements system.Store.
func (g systemStore) Lead() (term uint64, leads bool) {
	status, _ := g.a.engine.Status(ids.System)
	return status.Term, status.Leads
}

// Propose implements system.Store.
func (g systemStore) Propose(term uint64, b *wire.Batch, done func(error)) {
	g.a.engine.ProposeIn(ids.System, term, b, func(err error) {
		switch {
		case err == nil:
		case errors.Is(err, store.ErrLost):
			err = api.Refuse(api.ErrBusy, "%s", err)
		case errors.Is(err, store.ErrFull):
			err = fmt.Errorf("%w: %w", api.ErrFull, err)
		case errors.Is(err, shards.ErrBusy):
			err = fmt.Errorf("%w: %w", api.ErrBusy, err)
		case errors.Is(err, shards.ErrNotLeader), errors.Is(err, shards.ErrClosed):
			err = fmt.Errorf("%w: %w", system.ErrElsewhere, err)
		case errors.Is(err, shards.ErrLeadershipLost):
			err = fmt.Errorf("%w: %w", api.ErrUnknown, err)
		}
		done(err)
	})
}

// firstWithin bounds how long a node that founds a cluster waits for its first
// administrator before it serves.
const firstWithin = 10 * time.Second

// keepAccess runs the login.Keeper, and ends the node if the configured password is not acceptable.
func (a *App) keepAccess(ctx context.Context) {
	keeper := login.Keeper{
		Service: a.access, Elected: a.governs, Announce: a.announce, HasAdmin: a.hasAdmin,
		Password: access.Secret(a.config.AdminPassword.Reveal()), Reset: a.config.ResetAdmin,
		Leads: func() bool {
			_, leads := systemStore{a}.Lead()
			return leads
		},
	}
	err := keeper.Run(ctx)
	if errors.Is(err, login.ErrCommonPassword) {
		a.fail(errors.New("the password in admin-password is very common; choose another one, or remove the setting to get a random password"))
	}
}

// awaitAdmin lets a node that founds a cluster, or is alone, serve when somebody can log
// in.
func (a *App) awaitAdmin() error {
	if !a.founder {
		return nil
	}
	if known, err := a.access.HasAdmin(); known || err != nil {
		return err
	}
	t := time.NewTimer(firstWithin)
	defer t.Stop()
	select {
	case <-a.hasAdmin:
	case <-t.C:
		a.logger.Warn("nobody can log in yet: waiting for the leader of the system group to create the first administrator")
	case err := <-a.failed:
		a.fail(err) // for who waits for the node's end
		return err
	case <-a.starts.Done():
		return ErrInterrupted
	}
	return nil
}
