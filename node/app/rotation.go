package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"sync"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/ops/sealkeys"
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

// rotateSealKeys drives the rotation of the keys that encrypt stored secrets, following the steps of
// package rotation, until ctx is done.
func (a *App) rotateSealKeys(ctx context.Context) {
	for pause := resealPause; ; {
		var again <-chan time.Time
		if own := a.sealKeys.state(); !own.IsSettled() {
			step, err := a.takeRotationStep(ctx, own)
			switch {
			case err != nil && ctx.Err() == nil: // each leader encrypts its own shards again, and the other nodes wait for that
				pause = min(2*pause, resealLongestPause)
				if pause == resealLongestPause || a.peers == nil {
					a.logger.Warn("the old seal key is still needed", "reason", err)
				}
				again = time.After(pause)
			case step == sealkeys.Wait:
				again = time.After(rotationPause)
			default:
				pause = resealPause
				again = time.After(0)
			}
		}
		select {
		case <-again:
		case <-a.sealKeys.reloaded:
		case <-ctx.Done():
			return
		}
	}
}

// takeRotationStep performs and returns the next step in rotating the keys that encrypt stored secrets. It
// returns sealkeys.Wait if the other nodes are not ready. The final step, sealkeys.Release, declares the old
// key unnecessary. It first checks all secrets once more, because a secret that still uses the old key would
// not be noticed later.
func (a *App) takeRotationStep(ctx context.Context, own sealkeys.Keys) (sealkeys.Step, error) {
	others, complete := a.sealKeysOfOthers(ctx)
	step := sealkeys.Next(own, others)
	if !complete || step == sealkeys.Wait {
		return sealkeys.Wait, nil
	}
	if step == sealkeys.Reseal {
		if !timing.Sleep(ctx, resealDelay) {
			return step, ctx.Err()
		}
	}
	if step >= sealkeys.Reseal {
		count, err := a.resealAll(ctx)
		if count > 0 {
			a.logger.Info("stored secrets were re-encrypted", "sealed", count)
		}
		if err != nil {
			return step, err
		}
	}
	return step, a.storeRotationStep(own, step)
}

// storeRotationStep records on disk that this node has completed a step of the key rotation. The argument own
// is the state of this node's keys on which the step was based. If different keys have been loaded since
// then, nothing is recorded.
func (a *App) storeRotationStep(own sealkeys.Keys, step sealkeys.Step) error {
	k := &a.sealKeys
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.now.First != own.First || !slices.Equal(k.now.Given, own.Given) {
		return nil
	}
	if err := a.putSealKeysLocked(k.given, k.now.After(step)); err != nil {
		return err
	}
	switch step {
	case sealkeys.Switch:
		a.logger.Info("secrets are now encrypted with a new seal key; the old key is needed until all stored secrets are re-encrypted", "key", own.First)
	case sealkeys.Release:
		done := "all stored secrets are now encrypted with the new seal key; the old key may be removed"
		if a.peers != nil {
			done += " once every node has logged this message"
		}
		a.logger.Info(done)
	}
	return nil
}

// sealKeysOfOthers asks all other cluster members concurrently for the state of their seal keys, which
// encrypt stored secrets. The result complete is false if a member does not respond. It is also false while
// this node's replica is still catching up, because the node may then not know all members.
func (a *App) sealKeysOfOthers(ctx context.Context) (others []sealkeys.Keys, complete bool) {
	if a.peers == nil {
		return nil, true
	}
	_, copying := a.peers.Copying()
	nodes, err := a.cluster().Nodes(ctx)
	nodes = slices.DeleteFunc(nodes, func(n api.Node) bool { return n.Self || !isMember(n) })
	answers := make([]*sealkeys.Keys, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { answers[i] = processes{a}.ask(ctx, n, processRequest{}).SealKeys })
	}
	asking.Wait()
	for _, keys := range answers {
		if keys != nil {
			others = append(others, *keys)
		}
	}
	return others, err == nil && !copying && len(others) == len(nodes)
}

func isMember(n api.Node) bool { return n.State != "joining" && n.State != "foreign" }

// requiredSealKeys returns the encryption keys (seal keys) that may still be needed to decrypt stored
// secrets, according to this node and all cluster members that respond.
func (a *App) requiredSealKeys(ctx context.Context) (keys []string) {
	others, _ := a.sealKeysOfOthers(ctx)
	for _, k := range append(others, a.sealKeys.state()) {
		keys = append(keys, k.Required...)
	}
	return keys
}

// reloadSealKeys rereads the file with the keys that encrypt stored secrets, and wakes up the goroutine that
// rotates them. If the default file seal.key has been deleted, the current keys stay in use and no error is
// returned.
func (a *App) reloadSealKeys() error {
	k := &a.sealKeys
	k.mu.Lock()
	defer k.mu.Unlock()
	given, err := a.loadRing(true)
	if a.config.SealKeyFile == "" && errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err == nil {
		err = a.takeSealKeysLocked(given)
	}
	if err != nil {
		return fmt.Errorf("app: cannot reload the seal keys, so the previous keys stay in use: %w", err)
	}
	timing.Wake(k.reloaded)
	return nil
}
