package owner

import (
	"context"
	"fmt"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// These constants identify the kinds of requests that nodes send to each other.
const (
	KindGet       byte = iota + 1 // read one record
	KindFind                      // look for a key in several shards
	KindScan                      // read a part of a range of records
	KindMethod                    // run a Method
	KindEstablish                 // hand a new DTLS session to its endpoint
	KindSign                      // write a signpost, which maps an address or Connection ID to an endpoint
	KindSelect                    // filter a part of a shard's managed objects
	KindRefusals                  // list the devices that the node rejected; not specific to a shard
	KindLook                      // search for devices in the shards that the request names
	KindBackup                    // perform one step of a backup
	KindSigns                     // write several signposts
	KindChanges                   // read a part of a change log
	KindWatch                     // wait for commits to change logs
	KindReads                     // carry out several requests of KindGet and KindScan
)

// KindProcess is the kind of request that queries a node's status or tells the node to stop. It is not
// specific to a shard.
const KindProcess byte = 15

// Command reports whether requests of the given kind change state and must not be carried out twice.
// Requests of the other kinds are more frequent, and are safe to repeat.
func Command(kind byte) bool { return kind == KindMethod || kind == KindEstablish }

// Serve handles a request from another node and returns the response. It never forwards the request.
// Rejections and failures are encoded in the response, so the returned error is always nil or a
// RequestError.
func (d *Door) Serve(ctx context.Context, _ ids.Node, kind byte, request []byte) ([]byte, error) {
	f := wire.NewFields(request)
	if v := f.Byte(); v != Version {
		return nil, RequestError(fmt.Sprintf("cannot process a request of kind %d (%d bytes) with version %d, because this node supports only version %d", kind, len(request), v, Version))
	}
	serve := d.serverFor(kind)
	if serve == nil {
		return nil, RequestError(fmt.Sprintf("the request from another node has the unknown kind %d", kind))
	}
	if readsRecords := kind <= KindScan || kind == KindReads; !readsRecords && !d.IsOpen() {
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

// Server handles one kind of request from other nodes, and appends the response to dst. It also returns
// the shard that the request addressed, so that an error response can name that shard's leader.
type Server func(ctx context.Context, request, dst []byte) (shard ids.Shard, answer []byte, err error)

// Handle registers the handler for a kind of request other than KindMethod. It must be called before
// the first request arrives.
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

// isShardOrSystem reports whether shard identifies an existing device shard or the system group.
func (d *Door) isShardOrSystem(shard ids.Shard) bool { return shard == ids.System || d.Exists(shard) }

// Exists reports whether shard identifies one of the cluster's device shards. It returns false for the
// system group.
func (d *Door) Exists(shard ids.Shard) bool { return shard < ids.Shard(d.Env.Shards) }
