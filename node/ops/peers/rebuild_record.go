package peers

import (
	"context"
	"reflect"
	"slices"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/node/ops/repair"
)

const (
	// recheckMemberEvery is the interval at which the members and the progress of a rebuild are checked.
	recheckMemberEvery = 500 * time.Millisecond
	// rewriteMemberEvery is how soon a member's record outside the store is written again if it has been damaged.
	rewriteMemberEvery = time.Minute
	// reverifyAfter is how long a rebuild that lacks room waits before it has the other nodes verified again.
	reverifyAfter = 10 * time.Minute
)

// MemberRecorder keeps a list of the other nodes outside the store, so that this node can find its cluster after it
// has lost the store. After a rebuild, it also removes the node's former identity and the damaged files.
type MemberRecorder struct {
	Peers        *Peers // must have Options.Health
	Dir          repair.RebuildDir
	AtStart      repair.RebuildMember        // the record that the node has found at its start
	VerifyOthers func(context.Context) error // checks that the replicas on the other nodes are intact
}

// Run completes a rebuild, and then keeps the record that the next one needs up to date, until ctx ends.
func (r MemberRecorder) Run(ctx context.Context) {
	if r.AtStart.Phase != "" {
		r.completeRebuild(ctx)
	}
	var saved repair.RebuildMember
	var savedAt time.Time
	for ctx.Err() == nil {
		m, isKnown := r.describeMember()
		if isKnown && (!reflect.DeepEqual(m, saved) || time.Since(savedAt) >= rewriteMemberEvery) {
			saved = m
			savedAt = time.Now()
			err := r.Dir.Save(m)
			if err != nil {
				r.Peers.o.Log.Warn("cannot record the other nodes, which this node needs in order to rebuild itself", "error", err)
			}
		}
		timing.Sleep(ctx, recheckMemberEvery)
	}
}

func (r MemberRecorder) describeMember() (m repair.RebuildMember, isKnown bool) {
	own := r.Peers.o.Health()
	m = repair.RebuildMember{Node: r.Peers.o.Self.ID, HasDiverged: len(own.Diverged) > 0}
	for _, member := range r.Peers.Members() {
		if member.ID == r.Peers.o.Self.ID {
			isKnown = true
		} else {
			m.Peers = append(m.Peers, member.Addr.String())
		}
	}
	return m, isKnown && own.Disk.LostFile == ""
}

// completeRebuild waits until the node has all its replicas again, and then deletes the damaged files.
func (r MemberRecorder) completeRebuild(ctx context.Context) {
	var verifiedAt time.Time
	for ; ctx.Err() == nil; timing.Sleep(ctx, recheckMemberEvery) {
		_, isCopying := r.Peers.Copying()
		var err error
		switch {
		case slices.ContainsFunc(r.Peers.Members(), func(member Record) bool { return member.ID == r.AtStart.Node }):
			_ = r.Peers.Remove(ctx, r.AtStart.Node.String()) // it is replaced by name, unless it was named after its ID
		case !isCopying:
			err = r.Dir.Finish(time.Now())
			if err == nil {
				r.Peers.o.Log.Warn("this node has rebuilt itself; check its disk")
				return
			}
		case len(r.Peers.Health().WithoutRoom(r.Peers.o.Self.ID)) > 0 && r.Dir.HasDamagedFiles() && time.Since(verifiedAt) >= reverifyAfter:
			err = r.VerifyOthers(ctx)
			verifiedAt = time.Now()
			if err == nil {
				r.Peers.o.Log.Warn("deleting the damaged files early, because the rebuild needs their room and the other replicas are intact")
				err = r.Dir.DeleteDamagedFiles()
			}
		}
		if err != nil {
			r.Peers.o.Log.Error("cannot delete the damaged files yet", "error", err)
		}
	}
}
