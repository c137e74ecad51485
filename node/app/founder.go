package app

import (
	"crypto/rand"
	"time"

	"dormouse/codec/ids"
)

// founderWait is how long the founder asks each address of its join list, before it takes
// silence to mean that there is no cluster yet.
const founderWait = 5 * time.Second

// mayFound reports that --founder names this node. With that flag all nodes can have the
// same settings, and a founder that lost its disk joins the others like any new node.
func (a *App) mayFound() bool { return a.config.Founder != "" && a.config.Founder == a.config.Node }

// joinWithin is how long a node without data looks for its cluster.
func (a *App) joinWithin() time.Duration {
	if a.mayFound() {
		return founderWait * time.Duration(len(a.config.Join))
	}
	return joinTimeout
}

// found returns what the data of a new cluster begins with.
func (a *App) found() (shards ids.Shards, key ids.Key, err error) {
	a.logger.Warn("nobody of the join list answered: this node founds a new cluster", "founder", a.config.Founder)
	_, err = rand.Read(key[:])
	return ids.Shards(a.config.Shards), key, err
}
