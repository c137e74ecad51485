package feed

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// MaxMessages and MaxBytes are the default and maximum values of the Limits of one call of Read.
const (
	MaxMessages = 500
	MaxBytes    = 256 << 10
)

// Limits restricts how much one call of Read returns. The zero value selects MaxMessages and MaxBytes.
type Limits struct {
	Messages int
	Bytes    int // total size of the messages' Data; a single message may exceed it
	// Since should be set to Place.Since when a reader continues from its stored cursor. It prevents a
	// reader that has added kinds of changes from receiving a gap for the time before it added them.
	Since uint64
}

// Page is the result of one Read: consecutive messages from a tenant's change log in one shard.
type Page struct {
	Messages []Message
	Next     changelog.Cursor // the cursor for the next Read; it also skips changes of other kinds
	More     bool             // more of the log remains, so read again immediately, even if Messages is empty
}

// Read returns the next messages of the given kinds from a tenant's change log in one shard, starting behind
// the cursor in the argument after. It can be called on any node. A reader must be registered for these
// kinds. If the tenant has no reader at all, Read returns api.ErrNotFound.
//
// Changes that are missing from the log are reported by a Message of TypeGap. That message's cursor can be
// lower than the given cursor, but only if the given cursor does not belong to this log.
func (l *Log) Read(ctx context.Context, tenant string, shard ids.Shard, after changelog.Cursor, kinds changelog.Kinds, limits Limits) (Page, error) {
	door := l.Options.Door
	if !door.Exists(shard) || kinds == 0 {
		return Page{}, api.Refuse(api.ErrBadRequest, "A request to read the change log must specify an existing shard and at least one kind of change.")
	}
	q := changelog.Query{After: after, Kinds: kinds, Since: limits.Since, Entries: limitOrMax(limits.Messages, MaxMessages), Bytes: limitOrMax(limits.Bytes, MaxBytes)}
	var raw changelog.Page
	_, err := door.Route(ctx, shard, owner.Trip{
		Repeat: true,
		Here: func(ctx context.Context) (err error) {
			// A read barrier is needed only to confirm a gap or an error. To a deposed leader, a cursor
			// from its successor looks like lost data.
			raw, err = l.readLocal(tenant, shard, q)
			if err != nil || len(raw.Entries) > 0 && raw.Entries[0].Gap.Kinds != 0 {
				raw, err = l.readBehindBarrier(ctx, tenant, shard, q)
			}
			return err
		},
		There: func(ctx context.Context, to ids.Node) error {
			ctx, cancel := context.WithTimeout(ctx, owner.Patience)
			defer cancel()
			request := wire.AppendText(binary.BigEndian.AppendUint16([]byte{owner.Version}, uint16(shard)), tenant)
			answer, err := door.Ask(ctx, to, owner.KindChanges, q.Append(request))
			if err == nil {
				raw, err = changelog.ParsePage(answer)
			}
			return err
		},
	})
	if err != nil {
		return Page{}, err
	}
	return l.renderPage(tenant, shard, raw, q.Bytes), nil
}

// limitOrMax applies a default and an upper limit to n. It returns n if 1 <= n <= most, and the argument most
// otherwise.
func limitOrMax(n, most int) int {
	if n < 1 {
		return most
	}
	return min(n, most)
}

func (l *Log) readLocal(tenant string, shard ids.Shard, q changelog.Query) (changelog.Page, error) {
	page, err := l.local(tenant, shard).Read(q)
	if errors.Is(err, changelog.ErrNoLog) {
		err = errNoReader
	}
	leaderErr := l.Options.Door.Leads(shard)
	return page, cmp.Or(leaderErr, err) // if the leadership was lost, the shard's records may be partly deleted
}

func (l *Log) readBehindBarrier(ctx context.Context, tenant string, shard ids.Shard, q changelog.Query) (changelog.Page, error) {
	if err := l.Options.Door.Barrier(ctx, shard); err != nil {
		return changelog.Page{}, err
	}
	return l.readLocal(tenant, shard, q)
}

// serveRead handles another node's request (owner.KindChanges) to read from the change log of a shard
// that this node leads.
func (l *Log) serveRead(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	f := wire.NewFields(request)
	shard := ids.Shard(f.Uint16())
	tenant := f.Text()
	q := changelog.ReadQuery(&f)
	if f.Err() != nil || !l.Options.Door.Exists(shard) {
		return 0, nil, owner.RequestError("malformed request to read the change log")
	}
	q.Entries = limitOrMax(q.Entries, MaxMessages)
	q.Bytes = limitOrMax(q.Bytes, MaxBytes)
	page, err := l.readBehindBarrier(ctx, tenant, shard, q)
	return shard, page.Append(dst), err
}

// renderPage converts a page of change log entries into messages. It stops before the total size of
// their Data would exceed maxBytes, but always includes the first entry.
func (l *Log) renderPage(tenant string, shard ids.Shard, raw changelog.Page, maxBytes int) Page {
	page := Page{make([]Message, 0, len(raw.Entries)), raw.Next, raw.More}
	for i := range raw.Entries {
		e := &raw.Entries[i]
		m := Message{ID: e.Cursor.ID(shard), Shard: shard, Cursor: e.Cursor}
		if e.Gap.Kinds == 0 {
			l.Renderer.Render(&m, tenant, &e.Change)
		} else {
			l.renderGap(&m, tenant, e.Gap)
		}
		maxBytes -= len(m.Data)
		if maxBytes < 0 && i > 0 {
			page.Next = raw.Entries[i-1].Cursor
			page.More = true
			break
		}
		page.Messages = append(page.Messages, m)
	}
	return page
}

// renderGap fills in m as the TypeGap message that reports a gap in a tenant's change log.
func (l *Log) renderGap(m *Message, tenant string, gap changelog.Gap) {
	m.Source = l.Renderer.Source(tenant)
	m.Tenant = access.Named(tenant)
	m.Type = TypeGap
	m.Time = changelog.TimeOf(m.Cursor.Number)
	data := GapData{Shard: m.Shard, To: m.Time.UTC(), Kinds: gap.Kinds.Names(), Reason: gap.Cause.String()}
	if gap.Since != 0 {
		data.From = changelog.TimeOf(min(gap.Since, m.Cursor.Number)).UTC()
	}
	// Readers with different cursors or kinds see different gaps at the same position, so make the ID
	// specific to this gap.
	m.ID += fmt.Sprintf("-%d-%d-%d", min(gap.Since, m.Cursor.Number), uint64(gap.Kinds), uint8(gap.Cause))
	m.Data, _ = json.Marshal(data) // cannot fail, because the times come from rows of the log
}

// GapData is the Data of a TypeGap message. It reports that changes of the listed kinds, which were
// made in one shard between From and To, may be missing.
type GapData struct {
	Shard  ids.Shard `json:"shard"`
	From   time.Time `json:"from,omitzero"` // zero if the start is unknown
	To     time.Time `json:"to"`
	Kinds  []string  `json:"kinds"`
	Reason string    `json:"reason"` // the name of a changelog.Cause
}
