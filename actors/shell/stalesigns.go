package shell

import (
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// WatchSigns is the first step of deleting a shard's stale routing entries, and ClearWatchedSigns is the second. Once
// done has been called, the shard tracks which of the entries are set again, so that the second step can spare them.
//
// signs maps the key of each entry to the endpoint that it points to. The shell takes ownership of the map. It replaces
// that of an earlier call, and is discarded if the shard's leader changes. The errors are the same as for SetSign.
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
