package endpoint

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/actors/session"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/testkit/storetest"
)

// faultSearch stands between a story and its endpoint. It records each event with all that the event
// depends on. It then repeats the event with failing reads, on endpoints of its own: on one that is
// freshly loaded, and on one that has handled the same earlier events as the story's.
type faultSearch struct {
	t       *testing.T
	of      *Endpoint       // the story's endpoint
	journal []recordedEvent // what that has handled since it was loaded
	tried   map[string]bool // situations, so that each is searched once

	classes map[string]map[wire.Class]int // in how many situations each kind of event has read them
	faults  int
}

// maxJournal limits the earlier events that the search repeats, and so its time.
const maxJournal = 12

// shortTries is in how many situations a short test fails a class for a kind of event. It fails no single reads.
const shortTries = 4

func newFaultSearch(t *testing.T) *faultSearch {
	return &faultSearch{t: t, tried: map[string]bool{}, classes: map[string]map[wire.Class]int{}}
}

// recordedEvent is an event with the state around the endpoint before it.
type recordedEvent struct {
	now    time.Time
	event  Event
	env    *Env
	store  *storetest.Store
	served Served
	logged changelog.Kinds
	random []uint32
}

func (s *faultSearch) handle(e *Endpoint, now time.Time, ev Event, fx *Effects) {
	env := e.shard.Env
	r := recordedEvent{now: now, event: copyEvent(ev, nil), env: new(Env), store: copyShard(env.State, e.shard.ID), served: e.shard.Served}
	copyEnv(r.env, env)
	if e.shard.Log.HasReaders() {
		r.logged = ^changelog.Kinds(0)
	}
	spy := &failingState{Reader: env.State}
	env.State, env.Random = spy, func() uint32 { r.random = append(r.random, r.env.Random()); return r.random[len(r.random)-1] }
	e.Handle(now, ev, fx)
	env.State, env.Random = r.env.State, r.env.Random

	if s.of != e {
		s.of, s.journal = e, nil
	}
	kind := reflect.Indirect(reflect.ValueOf(ev)).Type().Name()
	if s.classes[kind] == nil {
		s.classes[kind] = map[wire.Class]int{}
	}
	var written []wire.Class
	_ = fx.Batch.Each(func(w wire.Write) error { written = append(written, w.Class); return nil })
	if situation := fmt.Sprint(kind, classSet(written), classSet(spy.reads)); !s.tried[situation] {
		s.tried[situation] = true
		s.search(kind, e.id, nil, r)
		if len(spy.reads) > 0 && len(s.journal) > 0 && len(s.journal) <= maxJournal {
			s.search(kind, e.id, s.journal, r)
		}
	}
	if len(s.journal) <= maxJournal {
		s.journal = append(s.journal, r)
	}
}

func classSet(list []wire.Class) []wire.Class {
	return slices.Compact(slices.Sorted(slices.Values(list)))
}

// search fails each read of an event, and each class of records.
func (s *faultSearch) search(kind string, id ids.Endpoint, earlier []recordedEvent, r recordedEvent) {
	undisturbed := newReplay(s.t, id, earlier, r)
	undisturbed.attempt(nil)
	reads := undisturbed.state.reads
	var faults []func(n int, c wire.Class) bool
	for failing := 0; failing < len(reads) && !testing.Short(); failing++ {
		faults = append(faults, func(n int, _ wire.Class) bool { return n == failing })
	}
	for _, failing := range classSet(reads) {
		if s.classes[kind][failing]++; !testing.Short() || s.classes[kind][failing] <= shortTries {
			faults = append(faults, func(_ int, c wire.Class) bool { return c == failing })
		}
	}
	if len(faults) == 0 {
		return
	}
	want := newReplay(s.t, id, earlier, r).retry()
	for _, fault := range faults {
		p := newReplay(s.t, id, earlier, r)
		failed := p.attempt(fault)
		where := fmt.Sprintf("%s that reads %q after %d events, with a failure of class %q", kind, reads, len(earlier), p.state.failed)
		if s.faults++; len(failed.effects) > 0 {
			s.t.Errorf("%s: it has effects:\n%s", where, strings.Join(failed.effects, "\n"))
		} else if got := p.retry(); !slices.Equal(got.effects, want.effects) || got.replies != want.replies {
			s.t.Errorf("%s: the retry gives\n%+v\nand an undisturbed run\n%+v", where, got, want)
		}
		if failed.replies != want.replies {
			s.t.Errorf("%s: its caller gets %d replies, want %d", where, failed.replies, want.replies)
		}
	}
}

// replay is an endpoint with a shard of its own, which is about to handle a recorded event.
type replay struct {
	t      *testing.T
	last   recordedEvent
	shard  *Shard
	e      *Endpoint
	state  *failingState
	result outcome
}

// outcome is all that an event does outside its endpoint.
type outcome struct {
	effects []string // writes, signposts, datagrams, calls of the node, and replies without an error
	replies int
}

func newReplay(t *testing.T, id ids.Endpoint, earlier []recordedEvent, last recordedEvent) *replay {
	p, env := &replay{t: t, last: last}, new(Env)
	first := append(slices.Clip(earlier), last)[0]
	p.prepare(env, first)
	var err error
	if p.shard, err = NewShard(env, env.Shards.Of(id)); err != nil {
		t.Fatal(err)
	}
	p.load(id)
	for _, r := range earlier {
		p.run(r, r.now, nil)
	}
	return p
}

func (p *replay) load(id ids.Endpoint) {
	var err error
	if p.e, err = LoadFrom(p.shard, id); err != nil {
		p.t.Fatal(err)
	}
}

// attempt runs the event. fails says whether its nth read fails, and may be nil.
func (p *replay) attempt(fails func(n int, c wire.Class) bool) outcome {
	return p.run(p.last, p.last.now, fails)
}

// retry loads the endpoint again, as the shell does after a failure, and runs the event a second later.
// The shard stays in memory.
func (p *replay) retry() outcome {
	p.e.Left()
	clear(p.shard.meter.unsaved) // a failed event may lose the traffic counts that wait in memory
	p.prepare(p.shard.Env, p.last)
	p.load(p.e.id)
	return p.run(p.last, p.last.now.Add(time.Second), nil)
}

// prepare makes env that of a recorded event. What the endpoint asks of the node goes into the result.
func (p *replay) prepare(env *Env, r recordedEvent) {
	copyEnv(env, r.env)
	p.state = &failingState{Reader: r.store}
	random, next := r.random, uint32(1<<20)
	env.State, env.Audit, env.Tracer = p.state, nil, nil
	env.Random = func() uint32 {
		if next++; len(random) == 0 {
			return next
		}
		defer func() { random = random[1:] }()
		return random[0]
	}
	env.Files = func(r FileRequest) { p.note("file", r.File) }
	env.AskPermit = func(a PermitAsk) { p.note("permit", a.Endpoint) }
	env.Decode = func(ids.Shard) { p.note("decode") }
	env.Download = func(DownloadClient, *coap.Message) { p.note("download") }
	env.EST = func(ESTRequest) { p.note("EST") }
	if env.Firmware != nil {
		env.Firmware = p
	}
}

func (p *replay) note(parts ...any) {
	p.result.effects = append(p.result.effects, fmt.Sprintln(parts...))
}

func (p *replay) ResolveImage(r firmware.ImageRequest)             { p.note("resolve", r.URL) }
func (p *replay) ReadImage(c *ImageChunk)                          { p.note("read image", c.Offset) }
func (p *replay) ReleaseImage(_ firmware.Holder, i firmware.Image) { p.note("release", i.Ref) }
func (p *replay) DownloadURL(scheme string, _ wire.ReturnPath, _ string, _ firmware.Token) string {
	return scheme + "://server/image"
}

// run does what the shell does with an event, but leaves the recorded store as it is.
func (p *replay) run(r recordedEvent, now time.Time, fails func(int, wire.Class) bool) outcome {
	p.prepare(p.shard.Env, r)
	p.state.fails, p.result, p.shard.Served = fails, outcome{}, r.served
	if r.logged != 0 {
		p.shard.Log.Want("", r.logged)
	}
	ev := copyEvent(r.event, func(err error) {
		if p.result.replies++; err == nil {
			p.note("success")
		}
	})
	var fx Effects
	p.e.Handle(now, ev, &fx)
	_ = fx.Batch.Each(func(w wire.Write) error {
		p.note(fmt.Sprintf("write %d %c %x %x", w.Kind, w.Class, w.Key, w.Value))
		return nil
	})
	for _, s := range fx.Signposts {
		p.note("signpost", s)
	}
	for _, s := range fx.Sends {
		p.note(fmt.Sprintf("send %s %x", s.Path.Peer, s.Payload))
	}
	if p.state.failed != 0 && fx.Failed == nil {
		p.note("the failure is not reported, so the endpoint stays in memory")
	}
	slices.Sort(p.result.effects) // some writes come in the order of a map
	fx.Committed()
	for _, reply := range fx.Replies {
		reply(nil)
	}
	return p.result
}

// failingState notes the class of each read, and fails some.
type failingState struct {
	wire.Reader
	fails  func(n int, c wire.Class) bool // nil: none fails
	reads  []wire.Class
	failed wire.Class
}

func (s *failingState) read(c wire.Class) error {
	if s.reads = append(s.reads, c); s.fails != nil && s.fails(len(s.reads)-1, c) {
		s.failed = c
		return errDisk
	}
	return nil
}

func (s *failingState) Get(shard ids.Shard, c wire.Class, key, dst []byte) ([]byte, bool, error) {
	if err := s.read(c); err != nil {
		return nil, false, err
	}
	return s.Reader.Get(shard, c, key, dst)
}

func (s *failingState) Scan(shard ids.Shard, c wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error {
	if err := s.read(c); err != nil {
		return err
	}
	return s.Reader.Scan(shard, c, from, to, reverse, f)
}

// copyShard returns the records of a shard as they are now.
func copyShard(from wire.Reader, shard ids.Shard) *storetest.Store {
	if store, ok := from.(*storetest.Store); ok {
		return store.Clone()
	}
	var all wire.Batch
	for _, class := range wire.StateClasses {
		_ = from.Scan(shard, class, nil, nil, false, func(key, value []byte) bool { all.Put(class, key, value); return true })
	}
	store := new(storetest.Store)
	store.Apply(shard, &all)
	return store
}

func copyEnv(to, from *Env) {
	target, source := reflect.ValueOf(to).Elem(), reflect.ValueOf(from).Elem()
	for i := range target.NumField() {
		if target.Field(i).CanSet() {
			target.Field(i).Set(source.Field(i))
		}
	}
}

// copyEvent returns an event that an endpoint may change. Its Reply passes the error to replied, unless that is nil.
func copyEvent(ev Event, replied func(error)) Event {
	original := reflect.ValueOf(ev)
	if original.Kind() != reflect.Pointer {
		return ev
	}
	value := reflect.New(original.Type().Elem())
	value.Elem().Set(original.Elem())
	if reply := value.Elem().FieldByName("Reply"); reply.IsValid() && replied != nil {
		reply.Set(reflect.MakeFunc(reply.Type(), func(results []reflect.Value) []reflect.Value {
			err, _ := results[len(results)-1].Interface().(error)
			replied(err)
			return nil
		}))
	}
	switch c := value.Interface().(type) {
	case *Datagram:
		c.Buffer, c.Message = slices.Clone(c.Buffer), *c.Message.Clone()
	case *Establish:
		state := c.Session.AppendState(nil)
		c.Session, _ = session.ParseSecret(c.Session.AppendSecret(nil))
		_ = c.Session.ParseState(state) // both were just written
	case *ForTenant:
		c.Event = copyEvent(c.Event, replied)
	case *ForEndDevice:
		c.Event = copyEvent(c.Event, replied)
	case *JoinCampaign:
		c.Operation = new(*c.Operation)
	}
	return value.Interface().(Event)
}
