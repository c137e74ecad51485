package shell

import (
	"slices"
	"sync"

	"dormouse/codec/ids"
)

// preloads are the endpoints that this turn will need. In a large fleet, reading them is half
// of a loop's work. So a helper reads them from the last one backwards, while the loop begins
// with the first. That is safe because an endpoint without a cell has nothing in flight, and
// nothing is kept beyond the turn.
type preloads struct {
	woken  int // sleeping devices that were loaded since the last large turn began
	byID   map[ids.Endpoint]func() (Cell, error)
	helper sync.WaitGroup
}

// leastPreloads are worth waking another thread.
const leastPreloads = 32

func (l *loop) preload(messages []message) {
	p := &l.preloads
	if len(messages) < leastPreloads {
		return
	}
	worth := p.woken >= leastPreloads/2
	if p.woken = 0; !worth {
		return
	}
	var reads []func() (Cell, error)
	for i := range messages {
		id, known := l.guess(messages[i].to)
		s := l.shards[l.options.Env.Shards.Of(id)]
		if known && s != nil && s.cells.find(id) == nil && p.byID[id] == nil {
			p.byID[id] = sync.OnceValues(func() (Cell, error) { return l.options.Load(s.Shard, id) })
			reads = append(reads, p.byID[id])
		}
	}
	p.helper.Go(func() {
		defer func() { _ = recover() }() // the loop gets the same panic, and the same errors
		for _, read := range slices.Backward(reads) {
			_, _ = read()
		}
	})
}

// guess is the endpoint of a destination, as far as it is known without reading.
func (l *loop) guess(to Destination) (id ids.Endpoint, known bool) {
	if to.kind != toSign {
		return ids.Endpoint(to.value), to.kind == toEndpoint
	}
	if s := l.shards[l.shell.shardOf(to)]; s != nil {
		return s.hints.find(to.sign)
	}
	return 0, false
}

// read is Options.Load, or what the helper got from it.
func (l *loop) read(s *shard, id ids.Endpoint) (state Cell, err error) {
	p := &l.preloads
	if read := p.byID[id]; read != nil {
		delete(p.byID, id)
		state, err = read()
	} else {
		state, err = l.options.Load(s.Shard, id)
	}
	if err == nil && !state.LastHeard().IsZero() {
		p.woken++
	}
	return state, err
}

// end forgets what the turn did not need. A helper that is left with nothing to read is not
// waited for.
func (p *preloads) end() {
	if len(p.byID) > 0 {
		p.helper.Wait()
		clear(p.byID)
	}
}
