package sealkeys

import (
	"context"
	"slices"
	"time"

	"dormouse/internal/util/timing"
)

const (
	// rotationPause is how often a node polls the other cluster members while it waits for them during a
	// rotation of the keys that encrypt stored secrets.
	rotationPause = time.Second
	// resealDelay is how long a key rotation waits before it re-encrypts the stored secrets with the new key.
	// The delay lets writes finish that were encrypted with the old key just before the last node switched
	// keys.
	resealDelay = 2 * time.Second
)

// resealLongestPause is between two passes while other nodes have secrets under the old key.
const resealLongestPause = 5 * time.Minute

// ResealAll re-encrypts all of a node's secrets that use an older key, and returns their number. Unless it returns an
// error, no such secret is left.
type ResealAll func(ctx context.Context) (count int, err error)

// Rotate drives the rotation of the keys that encrypt stored secrets, following the steps that
// Next chooses, until ctx is done.
func (k *Keeper) Rotate(ctx context.Context, reseal ResealAll) {
	for pause := resealPause; ; {
		var again <-chan time.Time
		if own := k.State(); !own.IsSettled() {
			step, err := k.takeStep(ctx, own, reseal)
			switch {
			case err != nil && ctx.Err() == nil: // each leader encrypts its own shards again, and the other nodes wait for that
				pause = min(2*pause, resealLongestPause)
				if pause == resealLongestPause || !k.isMember {
					k.log.Warn("the old seal key is still needed", "reason", err)
				}
				again = time.After(pause)
			case step == Wait:
				again = time.After(rotationPause)
			default:
				pause = resealPause
				again = time.After(0)
			}
		}
		select {
		case <-again:
		case <-k.reloaded:
		case <-ctx.Done():
			return
		}
	}
}

// takeStep performs and returns the next step in rotating the keys that encrypt stored secrets. It
// returns Wait if the other nodes are not ready. The final step, Release, declares the old
// key unnecessary. It first checks all secrets once more, because a secret that still uses the old key would
// not be noticed later.
func (k *Keeper) takeStep(ctx context.Context, own Keys, reseal ResealAll) (Step, error) {
	others, complete := k.askOthers(ctx)
	step := Next(own, others)
	if !complete || step == Wait {
		return Wait, nil
	}
	if step == Reseal {
		if !timing.Sleep(ctx, resealDelay) {
			return step, ctx.Err()
		}
	}
	if step >= Reseal {
		count, err := reseal(ctx)
		if count > 0 {
			k.log.Info("stored secrets were re-encrypted", "sealed", count)
		}
		if err != nil {
			return step, err
		}
	}
	return step, k.storeStep(own, step)
}

// storeStep records on disk that this node has completed a step of the key rotation. The argument own
// is the state of this node's keys on which the step was based. If different keys have been loaded since
// then, nothing is recorded.
func (k *Keeper) storeStep(own Keys, step Step) error {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.now.First != own.First || !slices.Equal(k.now.Given, own.Given) {
		return nil
	}
	if err := k.putLocked(k.given, k.now.After(step)); err != nil {
		return err
	}
	switch step {
	case Switch:
		k.log.Info("secrets are now encrypted with a new seal key; the old key is needed until all stored secrets are re-encrypted", "key", own.First)
	case Release:
		done := "all stored secrets are now encrypted with the new seal key; the old key may be removed"
		if k.isMember {
			done += " once every node has logged this message"
		}
		k.log.Info(done)
	}
	return nil
}
