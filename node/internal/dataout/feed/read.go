package feed

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/node/backend"
	"dormouse/node/owner"
)

// The most that one Read returns, and the defaults of Limits.
const (
	MaxMessages = 500
	MaxBytes    = 256 << 10
)

// Limits bound a Read. The zero value means MaxMessages and MaxBytes.
type Limits struct {
	Messages int
	Bytes    int // of the messages' Data; a single message may have more
	// Since is Place.Since of a reader that goes on from its stored cursor. With it, a reader that
	// has asked for more kinds gets no gap for the time before it asked.
	Since uint64
}

// Page is a part of a tenant's log in one shard.
type Page struct {
	Messages []Message
	Next     changelog.Cursor // where to go on; it also passes changes of other kinds
	More     bool             // read again without waiting, even if there are no Messages
}

// Read returns the messages of some kinds behind a cursor, at any node. A reader must be
// registered for those kinds; if the tenant has none, the error is backend.ErrNotFound. What is
// missing comes as a Message of TypeGap in its place. The cursor of a gap lies before the one
// given only if that one is not of this log.
func (l *Log) Read(ctx context.Context, tenant string, shard ids.Shard, after changelog.Cursor, kinds changelog.Kinds, limits Limits) (Page, error) {
	door := l.Options.Door
	if !door.Exists(shard) || kinds == 0 {
		return Page{}, backend.Refuse(backend.ErrBadRequest, "A read of changes needs a shard and a kind.")
	}
	if err := l.requireLevel(); err != nil {
		return Page{}, err
	}
	q := changelog.Query{After: after, Kinds: kinds, Since: limits.Since, Entries: within(limits.Messages, MaxMessages), Bytes: within(limits.Bytes, MaxBytes)}
	var raw changelog.Page
	_, err := door.Route(ctx, shard, owner.Trip{
		Repeat: true,
		Here: func(ctx context.Context) (err error) {
			// Only a loss needs the barrier: to a deposed leader, a cursor of its successor looks lost.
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

// within returns n if it is from 1 to most, and else most.
func within(n, most int) int {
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
	return page, cmp.Or(l.Options.Door.Leads(shard), err) // the records of a lost shard may be on their way out
}

func (l *Log) readBehindBarrier(ctx context.Context, tenant string, shard ids.Shard, q changelog.Query) (changelog.Page, error) {
	if err := l.Options.Door.Barrier(ctx, shard); err != nil {
		return changelog.Page{}, err
	}
	return l.readLocal(tenant, shard, q)
}

// serveRead answers a request of owner.KindChanges.
func (l *Log) serveRead(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	f := wire.NewFields(request)
	shard, tenant, q := ids.Shard(f.Uint16()), f.Text(), changelog.ReadQuery(&f)
	if f.Err() != nil || !l.Options.Door.Exists(shard) {
		return 0, nil, owner.RequestError("a malformed read of changes")
	}
	q.Entries, q.Bytes = within(q.Entries, MaxMessages), within(q.Bytes, MaxBytes)
	page, err := l.readBehindBarrier(ctx, tenant, shard, q)
	return shard, page.Append(dst), err
}

// renderPage makes messages of entries, until their Data would exceed maxBytes.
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
		if maxBytes -= len(m.Data); maxBytes < 0 && i > 0 {
			page.Next, page.More = raw.Entries[i-1].Cursor, true
			break
		}
		page.Messages = append(page.Messages, m)
	}
	return page
}

func (l *Log) renderGap(m *Message, tenant string, gap changelog.Gap) {
	m.Source, m.Tenant, m.Type, m.Time = l.Renderer.Source(tenant), access.Named(tenant), TypeGap, changelog.TimeOf(m.Cursor.Number)
	data := GapData{Shard: m.Shard, To: m.Time.UTC(), Kinds: gap.Kinds.Names(), Reason: gap.Cause.String()}
	if gap.Since != 0 {
		data.From = changelog.TimeOf(min(gap.Since, m.Cursor.Number)).UTC()
	}
	// Readers with other cursors or kinds get other gaps at the same place.
	m.ID += fmt.Sprintf("-%d-%d-%d", min(gap.Since, m.Cursor.Number), uint64(gap.Kinds), uint8(gap.Cause))
	m.Data, _ = json.Marshal(data) // cannot fail: the times are those of rows
}

// GapData is the Data of a Message of TypeGap: changes of these kinds, made in this shard between
// these times, may be missing.
type GapData struct {
	Shard  ids.Shard `json:"shard"`
	From   time.Time `json:"from,omitzero"` // zero if it is unknown
	To     time.Time `json:"to"`
	Kinds  []string  `json:"kinds"`
	Reason string    `json:"reason"` // a changelog.Cause
}
