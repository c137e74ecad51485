package shell

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// WatchSigns begins the removal of signposts that seem to be stale. signs maps each of the shard's signs to the endpoint
// that its signpost names, and belongs to the shell afterwards. From the call of done on, the shard notices every request
// to set one of these signs. A shard has only one such set, which it forgets when it changes its leader. The errors are
// those of SetSign.
func (s *Shell) WatchSigns(id ids.Shard, signs map[wire.Sign]ids.Endpoint, done func(error)) error {
	return s.send(id, &errand{func(_ *loop, to *shard) {
		to.watchedSigns = signs
		done(nil)
	}, done})
}

// ClearWatchedSigns removes those of the signposts that nobody has asked to set since WatchSigns. Nobody waits for the commit.
func (s *Shell) ClearWatchedSigns(id ids.Shard, signs []wire.Sign) error {
	return s.send(id, &errand{func(l *loop, to *shard) {
		for _, sign := range signs {
			if named, isWatched := to.watchedSigns[sign]; isWatched {
				l.wipeSignpost(named, sign)
			}
		}
		to.watchedSigns = nil
	}, nil})
}
