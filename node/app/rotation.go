package app

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"strconv"
	"sync"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/upkeep/rotation"
	"dormouse/persistence/seal"
)

const (
	// rotationPause is between two looks at the keys of the members, while a rotation waits for them.
	rotationPause = time.Second
	// resealDelay lets writes arrive that were sealed just before the last member switched.
	resealDelay = 2 * time.Second
)

// rotateSealKeys takes the steps of package rotation until ctx ends.
func (a *App) rotateSealKeys(ctx context.Context) {
	for pause := resealPause; ; {
		var again <-chan time.Time
		if own := a.sealKeys.state(); !own.IsSettled() {
			step, err := a.takeRotationStep(ctx, own)
			switch {
			case err != nil && ctx.Err() == nil: // each leader seals its own shards, and the others wait for that
				if pause = min(2*pause, resealLongestPause); pause == resealLongestPause || a.peers == nil {
					a.logger.Warn("the old seal key is still needed", "reason", err)
				}
				again = time.After(pause)
			case step == rotation.Wait:
				again = time.After(rotationPause)
			default:
				pause, again = resealPause, time.After(0)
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

// takeRotationStep takes the next step, if the members allow one. Release looks at all secrets
// once more, because nothing would find one afterwards.
func (a *App) takeRotationStep(ctx context.Context, own rotation.Keys) (rotation.Step, error) {
	others, complete := a.sealKeysOfOthers(ctx)
	step := rotation.Next(own, others)
	if !complete || step == rotation.Wait {
		return rotation.Wait, nil
	}
	if step == rotation.Reseal {
		if !timing.Sleep(ctx, resealDelay) {
			return step, ctx.Err()
		}
	}
	if step >= rotation.Reseal {
		count, err := a.resealAll(ctx)
		if count > 0 {
			a.logger.Info("stored secrets were sealed again", "sealed", count)
		}
		if err != nil {
			return step, err
		}
	}
	return step, a.storeRotationStep(own, step)
}

// storeRotationStep does nothing if a reload has come in between.
func (a *App) storeRotationStep(own rotation.Keys, step rotation.Step) error {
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
	case rotation.Switch:
		a.logger.Info("stored secrets are sealed under a new key: the old one is needed until all are sealed again", "key", own.First)
	case rotation.Release:
		done := "all stored secrets are sealed under the new key: the old one may be removed"
		if a.peers != nil {
			done += " when every node has said this"
		}
		a.logger.Info(done)
	}
	return nil
}

// sealKeysOfOthers asks the other members at once. complete is false if one does not answer, or
// if this node has not caught up and so may not know them all.
func (a *App) sealKeysOfOthers(ctx context.Context) (others []rotation.Keys, complete bool) {
	if a.peers == nil {
		return nil, true
	}
	_, copying := a.peers.Copying()
	nodes, err := a.cluster().Nodes(ctx)
	nodes = slices.DeleteFunc(nodes, func(n backend.Node) bool { return n.Self || !isMember(n) })
	answers := make([]*rotation.Keys, len(nodes))
	var asking sync.WaitGroup
	for i, n := range nodes {
		asking.Go(func() { answers[i] = a.sealKeysOf(ctx, n, processes{a}.ask(ctx, n, processRequest{})) })
	}
	asking.Wait()
	for _, keys := range answers {
		if keys != nil {
			others = append(others, *keys)
		}
	}
	return others, err == nil && !copying && len(others) == len(nodes)
}

func isMember(n backend.Node) bool { return n.State != "joining" && n.State != "foreign" }

// sealKeysOf returns the keys in a node's answer; nil if they are not known. An earlier release
// shows its first key only in the welcome for nodes that join.
func (a *App) sealKeysOf(ctx context.Context, n backend.Node, answer processAnswer) *rotation.Keys {
	if answer.SealKeys != nil || answer.Missing != "" && n.Formats != "1" {
		return answer.SealKeys
	}
	ctx, cancel := context.WithTimeout(ctx, askProcess)
	defer cancel()
	id, _ := strconv.ParseUint(n.ID, 16, 64) // this node has written it
	welcome, err := a.peers.WelcomeOf(ctx, ids.Node(id))
	if err != nil {
		return nil
	}
	return new(rotation.OfEarlierRelease(seal.KeyOf(welcome.Check)))
}

// requiredSealKeys are those that secrets may lie under, as far as the members answer.
func (a *App) requiredSealKeys(ctx context.Context) (keys []string) {
	others, _ := a.sealKeysOfOthers(ctx)
	for _, k := range append(others, a.sealKeys.state()) {
		keys = append(keys, k.Required...)
	}
	return keys
}

// reloadSealKeys takes the keys of the file. A seal.key that was deleted changes nothing.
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
		return fmt.Errorf("app: the node goes on with the seal keys that it has: %w", err)
	}
	timing.Wake(k.reloaded)
	return nil
}
