package shell

import (
	"fmt"
	"runtime/debug"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
)

// maxWaiting bounds the events that wait until a dropped cell may be loaded
// again; what comes beyond is dropped.
const maxWaiting = 64

// cell is the place of an endpoint in its loop's memory. It is the actor and
// the mailbox in one allocation.
type cell struct {
	mailbox
	id    ids.Endpoint
	shard *shard

	// state is nil after a failure: the memory is ahead of the store, and
	// loading must wait until the lane is empty. Events wait meanwhile.
	state   Cell
	waiting []message
	lane    lane
	held    bool // events wait until its lane is empty: see endpoint.IsExclusive
	greeted bool // a handshake is done, and the device's first message is awaited
	leaving bool // it is passivated as soon as its lane is empty

	hadOtherEvents bool // than datagrams; see recycling.go

	nextInBucket *cell // see places
	ages         *ages // the list that it is in
	older, newer *cell // by last event
	last         int64 // of the loop's clock
	wake         int64 // when the cell wants a Tick, 0 never
	key          int64 // its place in the heap: not later than wake
	index        int   // in the heap, -1 for not there
}

// call is the message by which a loop runs a cell. There is one per loop.
type call struct {
	now   time.Time
	event endpoint.Event
	fx    *endpoint.Effects
}

// Receive implements actor.Actor.
func (c *cell) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *call:
		c.state.Handle(m.now, m.event, m.fx)
	case *actor.Stopped:
		c.loop.drop(c)
	}
}

// mailbox implements actor.Mailbox without a queue: the loop that posts a call
// is the dispatcher, and runs it at once; whatever others send goes through
// the loop's inbox first.
type mailbox struct {
	loop    *loop
	invoker actor.MessageInvoker
}

// RegisterHandlers implements actor.Mailbox.
func (m *mailbox) RegisterHandlers(invoker actor.MessageInvoker, _ actor.Dispatcher) {
	m.invoker = invoker
}

// Start implements actor.Mailbox.
func (m *mailbox) Start() {}

// UserMessageCount implements actor.Mailbox.
func (m *mailbox) UserMessageCount() int { return 0 }

// run invokes a call. A panic goes to the supervisor, which tells the loop.
// A visitor has no actor: starting and stopping one costs more than its message.
func (c *cell) run(m *call) {
	defer func() {
		if r := recover(); r != nil && c.invoker == nil {
			c.loop.noteFailure(r)
		} else if r != nil {
			c.invoker.EscalateFailure(r, m)
		}
	}()
	if c.invoker == nil {
		c.state.Handle(m.now, m.event, m.fx)
	} else {
		c.invoker.InvokeUserMessage(m)
	}
}

// PostUserMessage implements actor.Mailbox for those who send to a cell by
// its PID.
func (c *cell) PostUserMessage(sent any) {
	_, content, _ := actor.UnwrapEnvelope(sent)
	event, ok := content.(endpoint.Event)
	if !ok {
		return
	}
	if err := c.loop.inbox.put(message{to: ToEndpoint(c.id), event: event}); err != nil {
		endpoint.Reject(event, err)
	}
}

// PostSystemMessage implements actor.Mailbox. A cell is loaded when it is
// spawned, suspended by being dropped, and never restarted.
func (c *cell) PostSystemMessage(message any) {
	switch message.(type) {
	case *actor.Started, *actor.Restart, actor.MailboxMessage:
		return
	}
	c.loop.inbox.post(func() {
		if c.invoker != nil {
			c.invoker.InvokeSystemMessage(message)
		}
	})
}

// CellName is the name of the actor of an endpoint: PIDs by arithmetic.
func CellName(id ids.Endpoint) string {
	const digits = "0123456789abcdef"
	name := [18]byte{'e', '/'}
	for i := len(name) - 1; i > 1; i-- {
		name[i] = digits[id&15]
		id >>= 4
	}
	return string(name[:])
}

// CompactRegistry merges the 1024 buckets of a system's registry into one, which has 32 locks
// of its own. Few loops spawn cells, and 32 768 maps would cost each spawn cache misses and
// each garbage collection a quarter of its objects. Nobody else may use the system yet.
func CompactRegistry(system *actor.ActorSystem) {
	registry := system.ProcessRegistry.LocalPIDs
	for _, bucket := range registry.LocalPIDs[1:] {
		bucket.IterCb(registry.LocalPIDs[0].Set)
	}
	registry.LocalPIDs = slices.Clone(registry.LocalPIDs[:1])
}

var stopMessage = &actor.Stop{}

// spawn makes c an actor. It costs six allocations; see
// docs/decisions/run-loops.md for what was tried.
func (l *loop) spawn(c *cell) error {
	l.spawning = c
	_, err := l.root.SpawnNamed(l.props, CellName(c.id))
	if err != nil {
		return fmt.Errorf("cannot start the actor %s: %w", CellName(c.id), err)
	}
	return nil
}

// stopActor ends the actor at once: its message Stopped comes before the
// return. It may be called twice.
func (c *cell) stopActor() {
	if c.invoker != nil {
		c.invoker.InvokeSystemMessage(stopMessage)
	}
}

// supervisor stops every cell that fails. The loop carries it out itself when
// the call has returned (crashed), because the cell's groups fail with it.
type supervisor struct{ loop *loop }

// HandleFailure implements actor.SupervisorStrategy.
func (s *supervisor) HandleFailure(_ *actor.ActorSystem, _ actor.Supervisor, _ *actor.PID, _ *actor.RestartStatistics, reason, _ any) {
	s.loop.noteFailure(reason)
}

func (l *loop) noteFailure(reason any) {
	l.failure = &Panic{Reason: fmt.Sprint(reason), Stack: debug.Stack()}
}
