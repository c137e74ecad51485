package owner

import (
	"context"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// The kinds of requests.
const (
	KindGet       byte = iota + 1 // a record
	KindFind                      // a key in several shards
	KindScan                      // a range of records, in part
	KindMethod                    // a change that the API or a change of credentials wants
	KindEstablish                 // a session that was made
	KindSign                      // a signpost
	KindSelect                    // managed objects of a shard, in part
	KindRefusals                  // devices that the node refused; of no shard
	KindLook                      // devices that somebody looks for; of the shards that it names
	KindBackup                    // a step of a backup
	KindSigns                     // several signposts; from format level 2 on
)

// KindProcess asks a node for its status, or to stop; it is of no shard.
const KindProcess byte = 15

// Command says of a kind that it changes something and should not be carried out
// twice. The others are asked more often, and may.
func Command(kind byte) bool { return kind == KindMethod || kind == KindEstablish }

// Serve carries out a request of another node, where this node leads the shard,
// and never passes it on. An error is a RequestError: the bytes are no request.
func (d *Door) Serve(ctx context.Context, _ ids.Node, kind byte, request []byte) ([]byte, error) {
	f := wire.NewFields(request)
	if v := f.Byte(); v != Version {
		return nil, RequestError(fmt.Sprintf("a request of kind %d and %d bytes, version %d: only version %d is known", kind, len(request), v, Version))
	}
	serve := d.server(kind)
	if serve == nil {
		return nil, RequestError(fmt.Sprintf("a request of the unknown kind %d", kind))
	}
	if kind > KindScan && !d.IsOpen() {
		return d.appendFault(nil, 0, &Elsewhere{By: "this node, which is starting,"}), nil
	}
	shard, answer, err := serve(ctx, f.Rest(), []byte{statusDone})
	if malformed, ok := err.(RequestError); ok {
		return nil, malformed
	}
	if err != nil {
		return d.appendFault(nil, shard, err), nil
	}
	return answer, nil
}

// Server answers one kind: it appends to dst. An error is told with the shard
// that was asked for.
type Server func(ctx context.Context, request, dst []byte) (shard ids.Shard, answer []byte, err error)

// Handle sets who answers a kind that is no method. It is called before the first request.
func (d *Door) Handle(kind byte, serve Server) { d.kinds[kind] = serve }

func (d *Door) server(kind byte) Server {
	switch {
	case kind == KindMethod:
		return d.serveMethod
	case int(kind) < len(d.kinds):
		return d.kinds[kind]
	}
	return nil
}

// has says that there is such a shard.
func (d *Door) has(shard ids.Shard) bool { return shard == ids.System || d.Exists(shard) }

// Exists says that there is such a shard of endpoints.
func (d *Door) Exists(shard ids.Shard) bool { return shard < ids.Shard(d.Env.Shards) }
