package mail

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/attributes"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/service/dataout/feed"
)

const (
	passPause    = time.Second // pause between two passes over the logs, and before the first retry
	maxBackoff   = time.Minute
	maxReadTime  = time.Minute // time limit of one pass, after which the email covers what has been read
	saveTimeout  = 3 * time.Second
	shardsAtOnce = 8

	// attributesTimeout is how long an email waits for the attributes of its devices before it is sent without them.
	attributesTimeout = 2 * time.Second

	// If the SMTP server defers some recipients, the email is kept in memory and retried for them,
	// within these limits.
	maxDeferred   = 16 // emails kept for a retry
	deferredLife  = time.Hour
	deferredPause = time.Minute // pause between retries, unless Server.Period is shorter
)

// Log is the subset of the methods of feed.Log that a Mailer uses.
type Log interface {
	Shards() ids.Shards
	Watch(tenant string, wake func(ids.Shard)) (stop func())
	Place(ctx context.Context, r feed.Reader, shard ids.Shard) (feed.Place, error)
	Read(ctx context.Context, tenant string, shard ids.Shard, after changelog.Cursor, kinds changelog.Kinds, limits feed.Limits) (feed.Page, error)
	Select(ctx context.Context, tenant string, s *feed.Selector, condition feed.Filter, messages []feed.Message) ([]feed.Message, error)
	SaveCursor(ctx context.Context, r feed.Reader, shard ids.Shard, generation uint64, c changelog.Cursor, also func(*wire.Batch)) error
}

// An AttributeReader returns the current attributes of some devices of a tenant. It omits the devices that the tenant
// no longer has, and those that cannot be read before ctx ends.
type AttributeReader func(ctx context.Context, tenant string, devices []ids.Object) map[ids.Object]attributes.Set

// State is the persistent state of a Mailer apart from its log cursors. The subscription's next Mailer
// resumes from it.
type State struct {
	LastMail  time.Time
	Delivered uint64 // total number of messages that emails have reported
}

// Outcome is the result of one attempt to send an alarm email.
type Outcome struct {
	Problem   string // empty if the server accepted the email for all recipients
	Failing   bool   // the latest summary reached no recipient
	Delivered int
	Last      []feed.Message // the most recent of the messages that the email reported
}

// Mailer sends the alarm emails of one subscription. It must run only on the node that leads the shard in its
// Home field, so that the cluster has a single Mailer per subscription. To use it, set the exported fields
// and call Run once.
type Mailer struct {
	Server       *Server
	Subscription Subscription
	Log          Log
	Reader       feed.Reader
	Filter       feed.Filter
	Selector     feed.Selector
	Home         ids.Shard
	State        State // initially, the most recently stored state

	// Store is called to add the Mailer's State to the batch that saves the cursor of the shard Home.
	Store func(*wire.Batch, State)
	// Report is called with the outcome of each attempt to send, and ReportGap with each gap that is
	// read from the log. Neither is called concurrently.
	Report    func(Outcome)
	ReportGap func(context.Context, *feed.Message)
	// ReportAbandoned is called with the deferred recipients of an email that will not be retried any more.
	ReportAbandoned func(ctx context.Context, to []string)
	// Attributes supplies the attributes that an email shows for its devices. It may be nil.
	Attributes AttributeReader

	send     func(ctx context.Context, to []string, l letter) (receipt, error) // Server.send, unless a test replaces it
	shards   []progress
	stored   State
	due      time.Time // earliest time to send the next summary
	failures int       // consecutive failures to send the summary
	deferred []deferredMail

	mu      sync.Mutex // guards the fields below while shards are read concurrently
	summary summary
	last    []feed.Message
	gaps    []feed.Message // gaps that have not been passed to ReportGap yet
}

// progress tracks how far a Mailer has read and reported the change log of one shard.
type progress struct {
	unread atomic.Bool
	place  feed.Place       // has the saved cursor; its Generation is 0 until it has been loaded
	mailed changelog.Cursor // all changes up to here have been mailed or need no email
	read   changelog.Cursor // the pending summary covers the changes from mailed up to here
}

type deferredMail struct {
	letter
	to         []string
	retry, end time.Time
}

// Run reads alarms and sends their summaries until ctx is done. It returns early if the subscription's
// log reader has been rewound or removed, and the caller must then start a new Mailer.
func (m *Mailer) Run(ctx context.Context) {
	if m.send == nil {
		m.send = m.Server.send
	}
	m.shards = make([]progress, m.Log.Shards())
	m.stored = m.State
	// Wait at most one period, because the previous leader's clock may have been ahead.
	m.due = time.Now().Add(min(time.Until(m.State.LastMail.Add(m.Server.Period)), m.Server.Period))
	woken := make(chan struct{}, 1)
	wake := func(shard ids.Shard) {
		m.shards[shard].unread.Store(true)
		timing.Wake(woken)
	}
	defer func() { m.dropDeferred(ctx, 0, len(m.deferred)) }()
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
		if errors.Is(err, api.ErrConflict) || errors.Is(err, api.ErrNotFound) {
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

// readShards adds the new alarm messages from the change logs of all shards to the summary for the next
// email. A shard that cannot be read is retried in the next pass, and does not delay the other shards. Such a
// failure is visible as a growing delivery lag for that shard.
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
	_ = readers.Wait() // the functions never return an error
	reporting, cancel := context.WithTimeout(ctx, saveTimeout)
	defer cancel()
	for i := range m.gaps {
		m.ReportGap(reporting, &m.gaps[i])
	}
	m.gaps = nil
	if m.summary.messages() == 0 {
		m.markMailed()
	}
}

// readShard reads all new alarm messages of one shard into the pending summary. On its first call, it
// loads the shard's saved cursor.
func (m *Mailer) readShard(ctx context.Context, shard ids.Shard) error {
	p := &m.shards[shard]
	if p.place.Generation == 0 {
		place, err := m.Log.Place(ctx, m.Reader, shard)
		if err != nil {
			return err
		}
		p.place = place
		p.mailed = place.Cursor
		p.read = place.Cursor
	}
	for {
		page, err := m.Log.Read(ctx, m.Reader.Tenant, shard, p.read, changelog.Alarms, feed.Limits{Since: p.place.Since})
		if err == nil {
			page.Messages, err = m.Log.Select(ctx, m.Reader.Tenant, &m.Selector, m.Filter, page.Messages)
		}
		// Discard the page if the Mailer has been stopped, because it may contain alarms that only a
		// newer filter selects.
		if err = errors.Join(err, ctx.Err()); err != nil {
			return err
		}
		m.addMessages(page.Messages)
		p.read = page.Next
		if !page.More {
			return nil
		}
	}
}

// addMessages adds the subscription's alarm messages to the summary for the next email.
// Messages that report a gap (lost changes) in the log are queued for the ReportGap callback.
func (m *Mailer) addMessages(messages []feed.Message) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for i := range messages {
		one := &messages[i]
		before := m.summary.messages()
		m.summary.add(one)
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

// loadAttributes reads the attributes of the devices that the next email names.
func (m *Mailer) loadAttributes(ctx context.Context) {
	if m.Attributes == nil || len(m.summary.named) == 0 {
		return
	}
	var devices []ids.Object
	for i := range m.summary.named {
		devices = append(devices, m.summary.named[i].device)
	}
	slices.Sort(devices)
	ctx, cancel := context.WithTimeout(ctx, attributesTimeout)
	defer cancel()
	m.summary.attributes = m.Attributes(ctx, m.Reader.Tenant, slices.Compact(devices))
}

// sendSummary tries to send the pending summary by email. If no recipient gets the email, the summary
// is kept for a retry and continues to collect alarms.
func (m *Mailer) sendSummary(ctx context.Context) {
	m.loadAttributes(ctx)
	l := m.Server.compose(&m.Subscription, &m.summary, true)
	r, err := m.send(ctx, m.Subscription.To, l)
	if refused, ok := errors.AsType[contentError](err); ok {
		// Retry without the names and texts, because one alarm text that a spam filter rejects must not
		// block all later alarms.
		l = m.Server.compose(&m.Subscription, &m.summary, false)
		r, err = m.send(ctx, m.Subscription.To, l)
		r.problems = append(r.problems, refused.Error()+", so the email was sent without device names and alarm texts")
	}
	now := time.Now()
	if err != nil {
		m.due = now.Add(min(passPause<<min(m.failures, 6), maxBackoff))
		m.failures++
		if ctx.Err() == nil {
			m.Report(Outcome{Problem: err.Error(), Failing: true})
		}
		return
	}
	m.Report(Outcome{Problem: r.String(), Delivered: m.summary.messages(), Last: m.last})
	m.State = State{now, m.State.Delivered + uint64(m.summary.messages())}
	m.summary = summary{}
	m.last = nil
	m.due = now.Add(m.Server.Period)
	m.failures = 0
	m.markMailed()
	if len(r.deferred) > 0 {
		m.dropDeferred(ctx, 0, max(0, len(m.deferred)+1-maxDeferred))
		m.deferred = append(m.deferred, deferredMail{l, r.deferred, now.Add(min(deferredPause, m.Server.Period)), now.Add(deferredLife)})
	}
}

// retryDeferred resends one email to the recipients that the SMTP server has temporarily rejected, if a retry
// is due. The Mailer's position in the change log advances regardless of such recipients, because one full
// mailbox must not stop the emails to everyone else.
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
	d.retry = time.Now().Add(min(deferredPause, m.Server.Period))
	if len(d.to) == 0 || d.retry.After(d.end) {
		m.dropDeferred(ctx, i, i+1)
	}
	if problem != "" && ctx.Err() == nil {
		m.Report(Outcome{Problem: problem})
	}
}

// dropDeferred ends the retries of m.deferred[i:j], and reports the recipients that have not received these emails. It
// reports them even if ctx has just ended.
func (m *Mailer) dropDeferred(ctx context.Context, i, j int) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	for _, d := range m.deferred[i:j] {
		if len(d.to) > 0 {
			m.ReportAbandoned(ctx, d.to)
		}
	}
	m.deferred = slices.Delete(m.deferred, i, j)
}

// saveCursors saves the Mailer's state and its position in each shard's change log, where that position has
// advanced. It does so even if ctx has just ended, to avoid sending an email twice. The shard m.Home, which
// stores the time of the last email, is saved first, so that the next Mailer knows that time even if other
// shards fail.
func (m *Mailer) saveCursors(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveTimeout)
	defer cancel()
	var homeErr error
	if state := m.State; state != m.stored {
		homeErr = m.saveCursor(ctx, m.Home, func(b *wire.Batch) { m.Store(b, state) })
		if homeErr == nil {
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
		return errors.New("the position in the shard's change log has not been loaded yet")
	}
	err := m.Log.SaveCursor(ctx, m.Reader, shard, p.place.Generation, p.mailed, also)
	if err == nil {
		p.place.Cursor = p.mailed
	}
	return err
}
