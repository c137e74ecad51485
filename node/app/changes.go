package app

import "dormouse/node/service/dataout/feed"

// newChangeLog creates the change log, from which subscriptions and streams read their messages.
func (a *App) newChangeLog() *feed.Log {
	keep := a.config.Changes
	return feed.New(feed.Options{
		Door:      a.door,
		Renderer:  feed.Renderer{Cluster: a.config.ClusterName, BaseURL: a.config.PublicURL},
		Retention: feed.Retention{Read: keep.KeepRead, Unread: keep.KeepUnread, Bytes: int64(keep.Size)},
	})
}
