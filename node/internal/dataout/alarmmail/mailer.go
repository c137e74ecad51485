package alarmmail

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/changelog"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
)

const (
	passPause    = time.Second // between two passes over the logs, and before the first retry
	maxBackoff   = time.Minute
	maxReadTime  = time.Minute // of one pass; then the mail goes with what has been read
	saveTimeout  = 3 * time.Second
	shardsAtOnce = 8

	// A mail for recipients whom the server has put off is tried again from memory.
	maxDeferred   = 16 // mails
	deferredLife  = time.Hour
	deferredPause = time.Minute // or the period, if that is shorter
)

// Log is what a Mailer uses of a feed.Log.
type Log interface {
	Shards() ids.Shards
	Watch(tenant string, wake func(ids.Shard)) (stop func())
	Place(ctx context.Context, r feed.Reader, shard ids.Shard) (feed.Place, error)
	Read(ctx context.Context, tenant string, shard ids.Shard, after changelog.Cursor, kinds changelog.Kinds, limits feed.Limits) (feed.Page, error)
	SaveCursor(ctx context.Context, r feed.Reader, shard ids.Shard, generation uint64, c changelog.Cursor, also func(*wire.Batch)) error
}

// State is what the next Mailer of a subscription needs besides the cursors.
type State struct {
	LastMail  time.Time
	Delivered uint64 // messages that mails have told of
}

// Outcome is that of one try to send a mail.
type Outcome struct {
	Problem   string // "" if all recipients have got it
	Failing   bool   // nobody has got the last summary
	Delivered int
	Last      []feed.Message // some of those that were delivered
}

// Mailer mails the alarms of one subscription. It must run only at the leader of Home, so that
// a cluster has one. Set the exported fields, and call Run once.
type Mailer struct {
	Server       *Server
	Subscription Subscription
	Log          Log
	Reader       feed.Reader
	Filter       feed.Filter
	Home         ids.Shard
	State        State // as it was stored last

	// Store adds the state to the batch that saves the cursor of Home.
	Store func(*wire.Batch, State)
	// Report gets each outcome, and ReportGap each gap when it is read. Neither is called concurrently.
	Report    func(Outcome)
	ReportGap func(context.Context, *feed.Message)

	send     func(ctx context.Context, to []string, l letter) (receipt, error) // of Server, unless a test sets it
	shards   []progress
	stored   State
	due      time.Time // no summary is sent before
	failures int       // in a row
	deferred []deferredMail

	mu      sync.Mutex // guards the fields below while several shards are read
	summary summary
	last    []feed.Message
	gaps    []feed.Message // not reported yet
}

// progress is how far a Mailer has come in one shard.
type progress struct {
	unread atomic.Bool
	place  feed.Place       // with the saved cursor; its Generation is 0 until it is loaded
	mailed changelog.Cursor // all up to here is mailed, or needs no mail
	read   changelog.Cursor // the summary has all from mailed up to here
}

type deferredMail struct {
	letter
	to         []string
	retry, end time.Time
}

// Run mails until ctx is done. It returns earlier if the reader was rewound or removed: then its
// caller starts another Mailer.
func (m *Mailer) Run(ctx context.Context) {
	if m.send == nil {
		m.send = m.Server.send
	}
	m.shards, m.stored = make([]progress, m.Log.Shards()), m.State
	// The clock of the last leader may have been ahead.
	m.due = time.Now().Add(min(time.Until(m.State.LastMail.Add(m.Server.Period)), m.Server.Period))
	woken := make(chan struct{}, 1)
	wake := func(shard ids.Shard) {
		m.shards[shard].unread.Store(true)
		timing.Wake(woken)
	}
	defer m.Log.Watch(m.Reader.Tenant, wake)()
	for shard := range ids.Shard(len(m.shards)) {
		wake(shard)
	}
	for ctx.Err() == nil {
		m.readShards(ctx, wake)
		m.retryDeferred(ctx)
		if m.summary.messages() > 0 && !time.Now().Before(m.due) && ctx.Err() == nil {
			m.sendSummary(ctx)
		}
		err := m.saveCursors(ctx)
		if errors.Is(err, backend.ErrConflict) || errors.Is(err, backend.ErrNotFound) {
			return
		}
		timing.Sleep(ctx, min(passPause, m.Server.Period))
		if err == nil && m.summary.messages() == 0 && len(m.deferred) == 0 {
			select {
			case <-ctx.Done():
			case <-woken:
			}
		}
	}
}

// readShards adds the new messages of all shards to the summary. A shard that cannot be read is
// woken for the next pass, and holds up no other. Its lag shows it.
func (m *Mailer) readShards(ctx context.Context, wake func(ids.Shard)) {
	reading, cancel := context.WithTimeout(ctx, maxReadTime)
	defer cancel()
	var readers errgroup.Group
	readers.SetLimit(shardsAtOnce)
	for shard := range ids.Shard(len(m.shards)) {
		if m.shards[shard].unread.Swap(false) {
			readers.Go(func() error {
				if m.readShard(reading, shard) != nil {
					wake(shard)
				}
				return nil
			})
		}
	}
	_ = readers.Wait() // none fails
	reporting, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	for i := range m.gaps {
		m.ReportGap(reporting, &m.gaps[i])
	}
	if m.gaps = nil; m.summary.messages() == 0 {
		m.markMailed()
	}
}

func (m *Mailer) readShard(ctx context.Context, shard ids.Shard) error {
	p := &m.shards[shard]
	if p.place.Generation == 0 {
		place, err := m.Log.Place(ctx, m.Reader, shard)
		if err != nil {
			return err
		}
		p.place, p.mailed, p.read = place, place.Cursor, place.Cursor
	}
	for {
		page, err := m.Log.Read(ctx, m.Reader.Tenant, shard, p.read, changelog.Alarms, feed.Limits{Since: p.place.Since})
		// After the Mailer was stopped, the page may have alarms that only a newer filter wants.
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		m.addMessages(page.Messages)
		if p.read = page.Next; !page.More {
			return nil
		}
	}
}

func (m *Mailer) addMessages(messages []feed.Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range messages {
		one, before := &messages[i], m.summary.messages()
		if m.Filter.Passes(one) {
			m.summary.add(one)
		}
		if m.summary.messages() > before {
			m.last = append(slices.Delete(m.last, 0, max(0, len(m.last)+1-maxNamed)), *one)
		}
		if one.Type == feed.TypeGap && len(m.gaps) < len(m.shards) {
			m.gaps = append(m.gaps, *one)
		}
	}
}

func (m *Mailer) markMailed() {
	for i := range m.shards {
		m.shards[i].mailed = m.shards[i].read
	}
}

// sendSummary tries to mail the summary. If nobody gets it, it stays and goes on growing.
func (m *Mailer) sendSummary(ctx context.Context) {
	l := m.Server.compose(&m.Subscription, &m.summary, true)
	r, err := m.send(ctx, m.Subscription.To, l)
	if refused, ok := errors.AsType[contentError](err); ok {
		// One text that a spam filter dislikes must not hold back all later alarms.
		l = m.Server.compose(&m.Subscription, &m.summary, false)
		r, err = m.send(ctx, m.Subscription.To, l)
		r.problems = append(r.problems, refused.Error()+", so it went without names and texts")
	}
	now := time.Now()
	if err != nil {
		m.due = now.Add(min(passPause<<min(m.failures, 6), maxBackoff))
		if m.failures++; ctx.Err() == nil {
			m.Report(Outcome{Problem: err.Error(), Failing: true})
		}
		return
	}
	m.Report(Outcome{Problem: r.String(), Delivered: m.summary.messages(), Last: m.last})
	m.State = State{now, m.State.Delivered + uint64(m.summary.messages())}
	m.summary, m.last, m.due, m.failures = summary{}, nil, now.Add(m.Server.Period), 0
	m.markMailed()
	if len(r.deferred) > 0 {
		m.deferred = slices.Delete(m.deferred, 0, max(0, len(m.deferred)+1-maxDeferred))
		m.deferred = append(m.deferred, deferredMail{l, r.deferred, now.Add(min(deferredPause, m.Server.Period)), now.Add(deferredLife)})
	}
}

// retryDeferred tries one mail again for recipients whom the server has put off. They hold back no
// cursor: one full mailbox must not silence the subscription for all others.
func (m *Mailer) retryDeferred(ctx context.Context) {
	i := slices.IndexFunc(m.deferred, func(d deferredMail) bool { return !time.Now().Before(d.retry) })
	if i < 0 || m.failures > 0 || ctx.Err() != nil {
		return
	}
	d := &m.deferred[i]
	r, err := m.send(ctx, d.to, d.letter)
	problem := r.String()
	if err == nil {
		d.to = r.deferred
	} else {
		problem = err.Error()
	}
	if d.retry = time.Now().Add(min(deferredPause, m.Server.Period)); len(d.to) == 0 || d.retry.After(d.end) {
		m.deferred = slices.Delete(m.deferred, i, i+1)
	}
	if problem != "" && ctx.Err() == nil {
		m.Report(Outcome{Problem: problem})
	}
}

// saveCursors saves what has moved, also if ctx has just ended: that spares a second mail. Home comes
// first, so that the next Mailer knows the time of the last mail whatever else is saved.
func (m *Mailer) saveCursors(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	var homeErr error
	if state := m.State; state != m.stored {
		if homeErr = m.saveCursor(ctx, m.Home, func(b *wire.Batch) { m.Store(b, state) }); homeErr == nil {
			m.stored = state
		}
	}
	var savers errgroup.Group
	savers.SetLimit(4 * shardsAtOnce)
	for shard := range ids.Shard(len(m.shards)) {
		if p := &m.shards[shard]; p.mailed != p.place.Cursor {
			savers.Go(func() error { return m.saveCursor(ctx, shard, nil) })
		}
	}
	return errors.Join(homeErr, savers.Wait())
}

func (m *Mailer) saveCursor(ctx context.Context, shard ids.Shard, also func(*wire.Batch)) error {
	p := &m.shards[shard]
	if p.place.Generation == 0 {
		return errors.New("alarmmail: the reader of the shard is not loaded yet")
	}
	err := m.Log.SaveCursor(ctx, m.Reader, shard, p.place.Generation, p.mailed, also)
	if err == nil {
		p.place.Cursor = p.mailed
	}
	return err
}
