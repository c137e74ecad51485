package shell

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// WatchSigns marks routing entries of a shard as candidates for deletion by [Shell.ClearWatchedSigns]. An entry that is
// written again after the callback has run is no longer a candidate. A later call or a change of leader discards all
// candidates.
//
// The map gives the device that each entry points to, and the caller must not use it afterwards. The errors are the
// same as for [Shell.SetSign].
func (s *Shell) WatchSigns(id ids.Shard, signs map[wire.Sign]ids.Endpoint, done func(error)) error {
	return s.send(id, &errand{func(_ *loop, to *shard) {
		to.watchedSigns = signs
		done(nil)
	}, done})
}

// ClearWatchedSigns deletes the routing entries with the given keys, provided that they were passed to WatchSigns and
// have not been set again since. It then ends the watch. It does not wait for the deletions to be committed.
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
