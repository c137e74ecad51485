package owner

import (
	"context"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// The kinds of requests.
const (
	KindGet       byte = iota + 1 // read one record
	KindFind                      // look for a key in several shards
	KindScan                      // read a part of a range of records
	KindMethod                    // run a Method
	KindEstablish                 // hand a new DTLS session to its endpoint
	KindSign                      // write a signpost, which maps an address or Connection ID to an endpoint
	KindSelect                    // filter a part of a shard's managed objects
	KindRefusals                  // list the devices that the node refused; it concerns no shard
	KindLook                      // search for devices in the shards that the request names
	KindBackup                    // do one step of a backup
	KindSigns                     // write several signposts; from format level 2 on
	KindChanges                   // read a part of a log of changes; from format level 3 on
	KindWatch                     // wait for commits to logs of changes; from format level 3 on
)

// KindProcess asks a node for its status, or to stop. It concerns no shard.
const KindProcess byte = 15

// Command reports that requests of a kind change something and must not be carried out twice.
// Requests of other kinds are more frequent, and may be repeated.
func Command(kind byte) bool { return kind == KindMethod || kind == KindEstablish }

// Serve answers a request of another node, and never forwards it. A refusal or failure is encoded
// in the answer. The error is only ever a RequestError.
func (d *Door) Serve(ctx context.Context, _ ids.Node, kind byte, request []byte) ([]byte, error) {
	f := wire.NewFields(request)
	if v := f.Byte(); v != Version {
		return nil, RequestError(fmt.Sprintf("a request of kind %d and %d bytes, version %d: only version %d is known", kind, len(request), v, Version))
	}
	serve := d.serverFor(kind)
	if serve == nil {
		return nil, RequestError(fmt.Sprintf("a request of the unknown kind %d", kind))
	}
	if readsRecords := kind <= KindScan; !readsRecords && !d.IsOpen() {
		return d.appendErrorAnswer(nil, 0, &Elsewhere{By: "this node, which is starting,"}), nil
	}
	shard, answer, err := serve(ctx, f.Rest(), []byte{statusDone})
	if malformed, ok := err.(RequestError); ok {
		return nil, malformed
	}
	if err != nil {
		return d.appendErrorAnswer(nil, shard, err), nil
	}
	return answer, nil
}

// Server answers requests of one kind by appending to dst. It also returns the shard that was
// asked for, so that an error answer can name that shard's leader.
type Server func(ctx context.Context, request, dst []byte) (shard ids.Shard, answer []byte, err error)

// Handle sets the server for a kind other than KindMethod. Call it before the first request.
func (d *Door) Handle(kind byte, serve Server) { d.servers[kind] = serve }

func (d *Door) serverFor(kind byte) Server {
	switch {
	case kind == KindMethod:
		return d.serveMethod
	case int(kind) < len(d.servers):
		return d.servers[kind]
	}
	return nil
}

// isShardOrSystem reports that the number is that of a shard or of the system group.
func (d *Door) isShardOrSystem(shard ids.Shard) bool { return shard == ids.System || d.Exists(shard) }

// Exists reports that the number is that of a shard of devices. The system group is none.
func (d *Door) Exists(shard ids.Shard) bool { return shard < ids.Shard(d.Env.Shards) }
