package app

import (
	"crypto/rand"
	"time"

	"dormouse/codec/ids"
)

// founderWait is how long the node named by --founder tries each address in its --join list. If no address
// responds, the node assumes that the cluster does not exist yet.
const founderWait = 5 * time.Second

// mayFound reports whether this node may create a new cluster because --founder names it. The flag lets all
// nodes share the same settings. The named node still tries to join first, so after losing its disk it joins
// the existing cluster like any new node.
func (a *App) mayFound() bool { return a.config.Founder != "" && a.config.Founder == a.config.Node }

// joinWithin returns how long a node with an empty data directory tries to join an existing cluster.
func (a *App) joinWithin() time.Duration {
	if a.mayFound() {
		return founderWait * time.Duration(len(a.config.Join))
	}
	return joinTimeout
}

// found logs that this node creates a new cluster, and returns the cluster's number of shards and a new
// random key for its IDs.
func (a *App) found() (shards ids.Shards, key ids.Key, err error) {
	a.logger.Warn("no node in the --join list responded, so this node is creating a new cluster", "founder", a.config.Founder)
	_, err = rand.Read(key[:])
	return ids.Shards(a.config.Shards), key, err
}

// objectionWait is long enough for two of the attempts with which a cluster contacts its missing members.
const objectionWait = 2500 * time.Millisecond

// awaitObjection delays the first start of a node that has founded a cluster without asking any other node. If it has
// merely lost its disk, its real cluster stops it meanwhile, before it acknowledges writes that the cluster never gets.
func (a *App) awaitObjection() error {
	if a.peers == nil || !a.founder || a.self.Incarnation > 1 || len(a.config.Join) > 0 {
		return nil
	}
	select {
	case <-time.After(objectionWait):
		return nil
	case err := <-a.failed:
		a.fail(err) // for the caller that waits for the node's end
		return err
	case <-a.starts.Done():
		return ErrInterrupted
	}
}
