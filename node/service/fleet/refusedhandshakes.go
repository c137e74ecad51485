package fleet

import (
	"context"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/triage"
	"dormouse/node/core/owner"
	"dormouse/node/service/searchindex"
)

type refusalArgs struct {
	ID    ids.Endpoint `json:"id"`
	Cause string       `json:"cause"`
}

// Shard returns the shard of the rejected device, whose leader must handle the request. It implements
// owner.Args.
func (a refusalArgs) Shard(env *nodeenv.Base) ids.Shard { return env.Shards.Of(a.ID) }

var noteRefusal = owner.NewVoid("noteRefusal", owner.Again, (*Fleet).noteRefusal)

// NoteRefusal reports a failed handshake of an endpoint to the leader of its shard, so that lists
// and the overview show it. cause is one of search.AllCauses.
func (f *Fleet) NoteRefusal(ctx context.Context, id ids.Endpoint, cause string) error {
	return noteRefusal.Do(ctx, f, refusalArgs{id, cause})
}

func (f *Fleet) noteRefusal(_ context.Context, _ owner.Here, a *refusalArgs) error {
	f.roster.Refuse(a.ID, searchindex.Refusal{Cause: a.Cause, At: time.Now(), Tenant: f.whose.tenant})
	return nil
}

// countRejectedUnregistered adds to the fleet overview the shard's devices that were rejected by the server and have
// credentials, but have never registered. They need a separate count because they are missing from t, the
// shard's in-memory device table.
func (l *searcher) countRejectedUnregistered(shard ids.Shard, t *searchindex.Table) error {
	for id, r := range l.roster.Unlisted(shard, t) {
		if !l.whose.has(r.Tenant) {
			continue
		}
		_, hasKey, err := l.get(shard, wire.ClassCredentials, wire.EndpointKey(id))
		if err != nil {
			return err
		}
		if hasKey { // otherwise the key has been deleted since
			l.result.Summary.addCohort(triage.Cohort{Kind: triage.Unlisted, Cause: r.Cause, Count: 1})
		}
	}
	return nil
}
