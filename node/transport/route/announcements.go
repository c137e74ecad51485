package route

import (
	"hash/crc32"
	"maps"
	"sync"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

const (
	// announcementLifetime is how long an announcement without a response counts. Each retransmission renews it, and
	// retransmissions are at most 24 seconds apart (RFC 7252 section 4.8).
	announcementLifetime = 30 * time.Second
	// The announcements are divided into parts with their own locks. A full part drops an arbitrary announcement.
	announcementParts    = 64
	announcementsPerPart = 8192
)

// Announcements are the unencrypted Register and Update requests that devices have sent to this node, and to which
// no response has left the node yet. Such a request announces which device uses its source address.
//
// A Send does not name its device, and is normally routed by the signpost of its address. Until the announcement has
// been committed, however, the signpost is missing or leads to the address's previous user. The Router therefore sends
// such a datagram to the endpoint of the announcement, where it arrives behind the announcement.
//
// The zero value is empty, and a nil pointer ignores all announcements. The methods may be called concurrently.
type Announcements struct {
	parts [announcementParts]announcementPart
}

type announcementPart struct {
	sync.Mutex
	byAddress map[wire.Sign]announcement
	started   time.Time // the origin of announcement.at
	sweptAt   uint32
	hasGrown  bool // byAddress has once been large
}

type announcement struct {
	endpoint  ids.Endpoint
	at        uint32 // in seconds
	messageID uint16
	tokenHash uint16
}

func (a announcement) isExpired(now uint32) bool {
	return time.Duration(now-a.at)*time.Second >= announcementLifetime
}

func hashToken(token []byte) uint16 { return uint16(crc32.ChecksumIEEE(token)) }

// lock locks and returns the part of the address.
func (a *Announcements) lock(address wire.Sign) *announcementPart {
	part := &a.parts[address.Slot(announcementParts)]
	part.Lock()
	return part
}

func (p *announcementPart) now() uint32 { return uint32(time.Since(p.started) / time.Second) }

// add records that the request m announces its sender as the endpoint.
func (a *Announcements) add(path wire.ReturnPath, m *coap.Message, endpoint ids.Endpoint) {
	if a == nil {
		return
	}
	address := wire.AddressSign(path.Peer)
	part := a.lock(address)
	defer part.Unlock()
	if part.byAddress == nil {
		part.byAddress = map[wire.Sign]announcement{}
		part.started = time.Now()
	}
	now := part.now()
	delete(part.byAddress, address)
	part.makeRoom(now)
	part.byAddress[address] = announcement{endpoint, now, m.MessageID, hashToken(m.Token)}
}

// makeRoom drops the expired announcements, at most once a second, and another one if the part is still full.
func (p *announcementPart) makeRoom(now uint32) {
	if now != p.sweptAt {
		p.sweptAt = now
		maps.DeleteFunc(p.byAddress, func(_ wire.Sign, a announcement) bool { return a.isExpired(now) })
		if p.hasGrown && len(p.byAddress) == 0 { // a map never shrinks
			p.byAddress = map[wire.Sign]announcement{}
			p.hasGrown = false
		}
	}
	p.hasGrown = p.hasGrown || len(p.byAddress) > announcementsPerPart/32
	if len(p.byAddress) < announcementsPerPart {
		return
	}
	for address := range p.byAddress {
		delete(p.byAddress, address)
		return
	}
}

// find returns the endpoint that an unanswered request has announced for the path's address.
func (a *Announcements) find(path wire.ReturnPath) (endpoint ids.Endpoint, found bool) {
	if a == nil {
		return 0, false
	}
	address := wire.AddressSign(path.Peer)
	part := a.lock(address)
	defer part.Unlock()
	pending, found := part.byAddress[address]
	return pending.endpoint, found && !pending.isExpired(part.now())
}

// Sending must be called with each datagram before this node sends it to a device. If the datagram is the response
// to an announcement, the signpost takes over. It has been committed by then, and unlike this node it also knows
// about later announcements that arrive at other nodes.
func (a *Announcements) Sending(path wire.ReturnPath, datagram []byte) {
	if a == nil || path.Secure() || path.Bootstrap() {
		return
	}
	m, ok := parseHeader(datagram)
	if !ok || !m.Code.IsResponse() {
		return
	}
	address := wire.AddressSign(path.Peer)
	part := a.lock(address)
	defer part.Unlock()
	pending, found := part.byAddress[address]
	isPiggybacked := m.Type == coap.Acknowledgement // any other response has a message ID of its own
	if found && pending.tokenHash == hashToken(m.Token) && (!isPiggybacked || pending.messageID == m.MessageID) {
		delete(part.byAddress, address)
	}
}
