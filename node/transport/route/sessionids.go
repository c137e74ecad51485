package route

import (
	"crypto/rand"

	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// SessionIDs makes the identifiers of DTLS sessions. Each identifier names the shard that stores its routing entry, and a
// shard that this node leads is preferred, because that saves a call to another node.
type SessionIDs struct {
	Env   *endpoint.Env
	Leads func(ids.Shard) bool // reports whether this node leads a shard
}

// maxCIDTries bounds the search for a Connection ID that no session has: with a
// million sessions in a shard one in 4000 is taken.
const maxCIDTries = 4

// maxShardTries bounds the search for a shard that is led here: with fewer than one
// in fifty of them the signpost may lie elsewhere, at the price of a call.
const maxShardTries = 100

// NewCID makes a Connection ID of a shard that this node leads, if there is one. A
// shard that cannot be read gives whichever comes first, as does one where none is
// found: it would cut an older session off.
func (s SessionIDs) NewCID() (cid ids.CID) {
	for range maxCIDTries {
		shard := s.randomLedShard()
		cid = s.Env.Key.NewCID(shard, s.Env.Random())
		sign := wire.CIDSign(cid)
		if _, taken, err := s.Env.State.Get(shard, sign.Class, sign.Key(), nil); err != nil || !taken {
			break
		}
	}
	return cid
}

// randomLedShard returns a shard that this node leads, or any shard if it finds none.
func (s SessionIDs) randomLedShard() ids.Shard {
	shard := ids.Shard(s.Env.Random() % uint32(s.Env.Shards))
	for tries := 0; tries < maxShardTries && !s.Leads(shard); tries++ {
		shard = ids.Shard(s.Env.Random() % uint32(s.Env.Shards))
	}
	return shard
}

// NewSessionID makes the ID of a DTLS session. It does not check that the signpost is free, because a collision is rare
// and costs another device only one full handshake.
func (s SessionIDs) NewSessionID() ids.SessionID {
	var random [12]byte
	rand.Read(random[:]) // never fails
	return s.Env.Key.NewSessionID(s.randomLedShard(), random)
}
