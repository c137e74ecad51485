package remote

import (
	"context"
	"maps"
	"slices"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// maxReadsBytes is the size at which a response of owner.KindReads ends. The caller asks again for the rest.
const maxReadsBytes = 1 << 20

type readStatus byte

const (
	readWaiting readStatus = iota
	readDone               // the response has arrived, or the barrier of a local shard has been passed
	readFailed
)

// taskRead is the get or scan request of a suspended task.
type taskRead struct {
	shard  ids.Shard
	kind   byte
	encode func(behind bool) []byte
	status readStatus
	answer []byte
}

// sendReads makes one attempt to carry out reads, at all leaders concurrently. Some reads may remain waiting, but
// never the first one.
func (s State) sendReads(reads []*taskRead) {
	ctx, cancel := s.r.bounded()
	defer cancel()
	byNode := map[ids.Node][]*taskRead{}
	local := map[ids.Shard][]*taskRead{}
	for _, r := range reads {
		switch node, self, known := s.r.Cluster.Owner(r.shard); {
		case self:
			r.status = readFailed
			local[r.shard] = append(local[r.shard], r)
		case known:
			byNode[node] = append(byNode[node], r)
		default:
			r.status = readFailed
		}
	}
	var calls sync.WaitGroup
	for node, reads := range byNode {
		calls.Go(func() { s.sendCombined(ctx, node, reads) })
	}
	for _, shard := range s.r.awaitBarriers(ctx, slices.Collect(maps.Keys(local))) {
		s.pass(shard, here)
		for _, r := range local[shard] {
			r.status = readDone
		}
	}
	calls.Wait()
}

// finishRead stores a node's response to a read. An empty response means that the read has failed.
func (s State) finishRead(r *taskRead, from ids.Node, answer []byte) {
	r.status = readFailed
	if len(answer) > 0 {
		r.status = readDone
		r.answer = answer
		s.pass(r.shard, from)
	}
}

// sendCombined sends reads in one call. Equal reads are sent once.
func (s State) sendCombined(ctx context.Context, to ids.Node, reads []*taskRead) {
	request := []byte{owner.Version}
	known := map[string]int{}
	positions := make([]int, len(reads))
	for i, r := range reads {
		entry := r.encode(s.behind(r.shard, to))
		entry[0] = r.kind // in place of the version
		at, isKnown := known[string(entry)]
		if !isKnown {
			at = len(known)
			known[string(entry)] = at
			request = appendBytes(request, entry)
		}
		positions[i] = at
	}
	response, err := s.r.Ask(ctx, to, owner.KindReads, request)
	answers, ok := splitEntries(response)
	if err != nil || !ok {
		answers = make([][]byte, len(known))
	}
	for i, r := range reads {
		if at := positions[i]; at < len(answers) {
			s.finishRead(r, to, answers[at])
		}
	}
}

// splitEntries parses a request or a response of owner.KindReads, and reports whether it is well-formed.
func splitEntries(b []byte) (entries [][]byte, ok bool) {
	f := wire.NewFields(b)
	for f.Len() > 0 && !f.CutOff() && len(entries) < maxTasks {
		entries = append(entries, f.Bytes())
	}
	return entries, f.Err() == nil && f.Len() == 0 && len(entries) > 0
}

// receivedRead is one entry of a request of owner.KindReads.
type receivedRead struct {
	shard   ids.Shard
	behind  bool
	serve   owner.Server
	request []byte // for serve, without a barrier of its own
}

func (r *Router) parseRead(entry []byte) (e receivedRead, ok bool) {
	f := wire.NewFields(entry)
	switch f.Byte() {
	case owner.KindGet:
		q, err := parseGet(f.Rest())
		e.behind = q.behind
		q.behind = true
		e.shard = q.shard
		e.serve = r.serveGet
		e.request = q.append(nil)[1:]
		ok = err == nil
	case owner.KindScan:
		q, err := parseScan(f.Rest())
		e.behind = q.behind
		q.behind = true
		e.shard = q.shard
		e.serve = r.serveScan
		e.request = q.append(nil)[1:]
		ok = err == nil
	}
	return e, ok && r.Exists(e.shard)
}

// serveReads handles a request of owner.KindReads. It waits for the barriers of all shards together.
func (r *Router) serveReads(ctx context.Context, request, dst []byte) (ids.Shard, []byte, error) {
	entries, ok := splitEntries(request)
	reads := make([]receivedRead, len(entries))
	needsBarrier := map[ids.Shard]bool{}
	for i := 0; i < len(entries) && ok; i++ {
		reads[i], ok = r.parseRead(entries[i])
		if !reads[i].behind {
			needsBarrier[reads[i].shard] = true
		}
	}
	if !ok {
		return 0, nil, owner.RequestError("the request from another node to read several records is malformed, or names a shard that does not exist")
	}
	for _, shard := range r.awaitBarriers(ctx, slices.Collect(maps.Keys(needsBarrier))) {
		delete(needsBarrier, shard)
	}
	for i := 0; i < len(reads) && len(dst) < maxReadsBytes && ctx.Err() == nil; i++ {
		var answer []byte // stays empty after a failure, whose reason the caller learns when it repeats the read alone
		if e := reads[i]; !needsBarrier[e.shard] {
			if _, result, err := e.serve(ctx, e.request, nil); err == nil {
				answer = result
			}
		}
		dst = appendBytes(dst, answer)
	}
	return 0, dst, ctx.Err()
}

// awaitBarriers waits for the read barriers of several shards together, and returns the shards that have passed theirs.
func (r *Router) awaitBarriers(ctx context.Context, shards []ids.Shard) (passed []ids.Shard) {
	type result struct {
		shard ids.Shard
		err   error
	}
	results := make(chan result, len(shards))
	for _, shard := range shards {
		r.Cluster.Read(shard, func(err error) { results <- result{shard, err} })
	}
	for range shards {
		select {
		case got := <-results:
			if got.err == nil {
				passed = append(passed, got.shard)
			}
		case <-ctx.Done():
			return passed
		}
	}
	return passed
}
