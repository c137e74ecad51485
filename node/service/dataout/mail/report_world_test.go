package mail

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
	"dormouse/node/api/access"
	"dormouse/node/core/nodetest"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
	"dormouse/node/core/system/systemtest"
	"dormouse/node/service/definitions"
	"dormouse/node/service/groups"
	"dormouse/node/service/selections/selectionstest"
)

// reportWorld runs services on one system group in memory, in simulated time that begins on 1 January 2000 at 12:00 UTC.
// It plays the SMTP server and the exporters.
type reportWorld struct {
	*Reports
	t     *testing.T
	store *fullStore
	group *system.Group
	admin *access.Principal
	stop  func()

	mu        sync.Mutex
	mails     []sentMail
	suspended bool
	awaited   bool // readings of every period have not arrived
	groups    groups.Tree
	respond   func(ctx context.Context, m sentMail) (Receipt, error) // nil accepts every email
	export    func(ctx context.Context, w io.Writer) error           // nil writes a small file
}

type sentMail struct {
	Message
	to []string
}

// fullStore is a system group whose commits fail while full is true.
type fullStore struct {
	*systemtest.Store
	full atomic.Bool
}

func (s *fullStore) Propose(term uint64, b *wire.Batch, done func(error)) {
	if s.full.Load() {
		go done(endpoint.ErrFull)
		return
	}
	s.Store.Propose(term, b, done)
}

func reportInWorld(t *testing.T, scenario func(w *reportWorld)) {
	synctest.Test(t, func(t *testing.T) {
		w := &reportWorld{t: t, store: &fullStore{Store: systemtest.New()}, admin: system.NodeIn("acme")}
		w.groups = groups.Tree{1: {Name: "North", Created: 1}}
		w.wait(12 * time.Hour)
		gate := nodetest.New(new(storetest.Store), nil)
		door := owner.NewDoor(owner.Options{Env: gate.Env, Logger: slog.New(slog.DiscardHandler)})
		w.group = system.New(system.Options{Store: w.store, Door: door})
		door.Open(gate, w.group)
		w.Reports, w.stop = w.startNode()
		scenario(w)
	})
}

// startNode runs a further service, which believes that it leads all shards.
func (w *reportWorld) startNode() (s *Reports, stop func()) {
	s = NewReports(ReportOptions{
		Group: w.group, Mail: w, BaseURL: "https://iot.example.com/",
		Exporters: map[string]ReportExporter{TypeConsumption: w, TypeAlarms: w}, Selections: selectionstest.On(selectionstest.Groups(w.currentGroups)),
		Tenants: func() ([]string, error) { return []string{"", "acme"}, nil },
		Suspended: func() map[string]bool {
			w.mu.Lock()
			defer w.mu.Unlock()
			return map[string]bool{"acme": w.suspended}
		},
	})
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	stop = func() { cancel(); running.Wait() }
	w.t.Cleanup(stop)
	return s, stop
}

func (w *reportWorld) restart() {
	w.stop()
	w.Reports, w.stop = w.startNode()
}

// wait advances the simulated time.
func (w *reportWorld) wait(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// set changes the fields that the services read concurrently.
func (w *reportWorld) set(change func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	change()
}

func (w *reportWorld) check(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *reportWorld) create(by *access.Principal, c ReportChange) error {
	return w.save(w.DraftNew(w.t.Context(), by, c))
}

func (w *reportWorld) tryUpdate(c ReportChange) error {
	return w.save(w.DraftChange(w.t.Context(), w.admin, "north", c))
}

func (w *reportWorld) save(draft definitions.Draft[Report], err error) error {
	if err == nil {
		_, err = draft.Save(w.t.Context(), nil)
	}
	return err
}

// add creates the report "north" with two recipients.
func (w *reportWorld) add(every string) {
	w.t.Helper()
	err := w.create(w.admin, ReportChange{
		Name: "north", Type: new(TypeConsumption), Query: new("q=group:North&series=W.use"), Every: &every,
		Format: new(CSV), To: []string{"a@example.com", "b@example.com"},
	})
	w.check(err)
}

func (w *reportWorld) update(c ReportChange) {
	w.t.Helper()
	err := w.tryUpdate(c)
	w.check(err)
}

// expectMails checks the periods of all emails that the SMTP server has accepted, and returns the emails.
func (w *reportWorld) expectMails(periods ...string) (mails []sentMail) {
	w.t.Helper()
	w.set(func() { mails = slices.Clone(w.mails) })
	var got []string
	for _, m := range mails {
		got = append(got, m.Subject[strings.LastIndex(m.Subject, " ")+1:])
	}
	if !slices.Equal(got, periods) {
		w.t.Fatalf("the emails cover %v, want %v", got, periods)
	}
	return mails
}

// expectState checks the report "north". The argument lastError is a part of the message, or "" for no error.
func (w *reportWorld) expectState(state, lastPeriod, lastError string) {
	w.t.Helper()
	r, err := w.Get(w.t.Context(), "acme", "north")
	w.check(err)
	hasError := r.LastError != nil
	if r.State != state || r.LastPeriod != lastPeriod || hasError != (lastError != "") ||
		hasError && !strings.Contains(r.LastError.Message, lastError) {
		w.t.Fatalf("the report is %+v with the error %+v", r, r.LastError)
	}
}

func (w *reportWorld) CheckRecipients(to []string) error {
	return (&Server{Domains: Domains{"example.com"}}).CheckRecipients(to)
}

func (w *reportWorld) Send(ctx context.Context, to []string, message *Message) (r Receipt, err error) {
	m := sentMail{*message, to}
	var respond func(context.Context, sentMail) (Receipt, error)
	if w.set(func() { respond = w.respond }); respond != nil {
		r, err = respond(ctx, m)
	}
	if err == nil {
		w.set(func() { w.mails = append(w.mails, m) })
	}
	return r, err
}

func (w *reportWorld) Check(context.Context, string, string, string) error { return nil }

func (w *reportWorld) Link(e ReportExport) string {
	return "/download?from=" + e.From.Format(time.DateOnly)
}

func (w *reportWorld) Write(ctx context.Context, to io.Writer, e ReportExport) (string, error) {
	var awaited bool
	w.set(func() { awaited = w.awaited })
	if awaited && e.MayWait {
		return "", ErrAwaited
	}
	var export func(context.Context, io.Writer) error
	if w.set(func() { export = w.export }); export != nil {
		if err := export(ctx, to); err != nil {
			return "", err
		}
		return "Total: 7 l\n", nil
	}
	_, err := fmt.Fprintln(to, e.Tenant, e.Query, e.From.Format(time.RFC3339), e.To.Format(time.RFC3339))
	return "", err
}

func (w *reportWorld) currentGroups() (tree groups.Tree) {
	w.set(func() { tree = w.groups })
	return tree
}
