package login

import (
	"context"
	"errors"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api/access"
)

const (
	// sweepEvery is how often expired tokens, locks and audit entries are deleted.
	sweepEvery = 10 * time.Minute
	// keepAgainAfter is how soon a [Keeper] repeats what has failed.
	keepAgainAfter = time.Second
)

// Keeper creates the first administrator and deletes expired login records. Every node runs one, but it acts only while
// its node leads the system group. Set all exported fields before calling Run.
type Keeper struct {
	Service *Service
	Leads   func() bool     // reports whether this node leads the system group
	Elected <-chan struct{} // signals that this node has just become that leader

	Password access.Secret               // of the first administrator, or "" for a random one
	Reset    bool                        // sets the password once even if there is an administrator (--reset-admin)
	Announce func(user, password string) // shows a random password, which is stored nowhere
	HasAdmin chan<- struct{}             // is closed when Run has made sure that an administrator can log in

	isAdminReady bool
}

// Run works until ctx is done, and then returns nil. It returns [ErrCommonPassword] at once if the configured password is
// not acceptable.
func (k *Keeper) Run(ctx context.Context) error {
	log := k.Service.o.Log
	if k.Reset && !k.Leads() {
		log.Warn("--reset-admin has not changed the password, because this node resets it only when it becomes the leader of the system group. " +
			"To reset the password now, start all nodes with that flag and the same --admin-password; otherwise restart this node without the flag")
	}
	for {
		next := sweepEvery
		if k.Leads() {
			err := k.ensureAdmin(ctx)
			if errors.Is(err, ErrCommonPassword) {
				return err
			}
			if err == nil {
				err = k.Service.Sweep(ctx)
			}
			if err != nil && ctx.Err() == nil {
				next = keepAgainAfter
				log.Debug("creating the first administrator or deleting expired login records failed", "error", err)
			}
		}
		if !timing.SleepOrWake(ctx, next, k.Elected) {
			return nil
		}
	}
}

// ensureAdmin creates management/admin if nobody can log in as a platform-admin, and announces a random password once.
func (k *Keeper) ensureAdmin(ctx context.Context) error {
	give := k.Service.First
	if k.Reset && !k.isAdminReady {
		give = k.Service.Again
	}
	password, err := give(ctx, k.Password)
	if password != "" {
		k.Announce(access.Management+"/"+AdminName, string(password))
	}
	if err != nil || k.isAdminReady {
		return err
	}
	if k.Reset {
		k.Service.o.Log.Warn("--reset-admin has reset the password of management/admin and revoked its tokens, for all nodes: remove the flag before the next start")
	}
	k.isAdminReady = true
	close(k.HasAdmin)
	return nil
}
