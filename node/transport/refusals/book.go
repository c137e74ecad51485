package refusals

import (
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
)

const (
	// Kept is the maximum number of entries in one list of recently rejected devices. Each tenant has a list
	// for its own devices, and unknown devices are listed separately.
	Kept = 100
	// maxPerAddress is the maximum number of entries from one IP address in a list of unknown devices, so
	// that a client that tries many names cannot displace all other entries.
	maxPerAddress = Kept / 4
	// maxPages is the maximum number of rejection lists. When another list is needed, the list that was
	// updated least recently is dropped.
	maxPages = 64
	// perSecond is the maximum number of rejections per cause and second that are recorded in detail.
	// Further rejections are only counted.
	perSecond = 64
)

// Refused describes a device whose request or handshake was rejected.
type Refused struct {
	Path     wire.ReturnPath
	Endpoint string // the endpoint name that the device sent, or that is configured for it
	Identity string // the PSK identity that the device sent, or that is configured for it
	Device   string // ID of the device's managed object; "" for an unknown device
	Tenant   string // the tenant's name as stored in records, if the device or its CA is known
	Subject  string // the subject of the device's certificate
	Why      string // the reason if the cause is Other, or an additional sentence for a cause about certificates
}

// listKey is the key of a rejection list. It consists of the tenant, and of whether the list is for
// unknown devices.
type listKey struct {
	tenant  string
	strange bool
}

// Book holds the recent rejections of devices on one node. Its methods are safe for concurrent use, and
// do not block.
type Book struct {
	log *slog.Logger

	mu     sync.Mutex
	closed bool
	pages  map[listKey][]*api.Refusal // each list is ordered newest first
	told   [causes]causeLimiter
}

// New returns an empty Book that logs rejections to log.
func New(log *slog.Logger) *Book { return &Book{log: log, pages: map[listKey][]*api.Refusal{}} }

// Note records and logs that a device was rejected for the cause c. about returns the details. If the
// cause has exceeded its rate limit, the rejection is only counted and about is not called.
func (b *Book) Note(c Cause, about func() Refused) {
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	t := &b.told[c]
	if b.closed || !t.allowDetail(now) {
		t.others++
		return
	}
	d := about()
	r := &api.Refusal{
		Time: now.UTC().Truncate(time.Millisecond), Count: 1, Endpoint: clean(d.Endpoint, maxText), Identity: clean(d.Identity, maxText),
		Address: d.Path.Peer.String(), Listener: listener(&d.Path), Cause: c.String(), Reason: c.sentence(d.Why, d.Path.Bootstrap()),
		Details: c.details(d.Why), Device: d.Device,
		Subject: clean(d.Subject, maxWhy),
	}
	r.First = r.Time
	whose := listKey{d.Tenant, d.Device == ""}
	b.logOrDefer(now, t, r)
	b.keep(whose, r)
}

// Miss counts a rejection with the cause c for which no details are available.
func (b *Book) Miss(c Cause) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.told[c].others++
}

func listener(p *wire.ReturnPath) string {
	switch {
	case p.Bootstrap():
		return "bootstrap"
	case p.IsStream() && p.Secure():
		return "coaps-tcp"
	case p.IsStream():
		return "coap-tcp"
	case p.Secure():
		return "coaps"
	}
	return "coap"
}

// keep inserts the rejection r at the front of the list with the key whose, and creates the list if
// necessary. b.mu must be held.
func (b *Book) keep(whose listKey, r *api.Refusal) {
	if _, found := b.pages[whose]; !found && len(b.pages) >= maxPages {
		b.dropOldestList()
	}
	most := Kept
	if whose.strange {
		most = maxPerAddress
	}
	b.pages[whose] = put(b.pages[whose], r, most)
}

// dropOldestList deletes the rejection list that was updated least recently. b.mu must be held.
func (b *Book) dropOldestList() {
	var oldest listKey
	var at time.Time
	for whose, list := range b.pages {
		if at.IsZero() || list[0].Time.Before(at) {
			oldest = whose
			at = list[0].Time
		}
	}
	delete(b.pages, oldest)
}

// put inserts the rejection r at the front of list and returns the updated list. An existing entry for the
// same device and reason is merged into r.
//
// The list is limited to [Kept] entries, and the argument most limits the entries per IP address. When a
// limit is exceeded, put drops the oldest entry that counts towards it.
func put(list []*api.Refusal, r *api.Refusal, most int) []*api.Refusal {
	gone := len(list)
	from := 0
	for i, old := range list {
		if same(old, r) {
			joined := join(*old, *r)
			gone = i
			r = &joined
			break
		}
		if host(old) == host(r) {
			from++
			if from >= most {
				gone = i // ends up as the oldest entry from this address
			}
		}
	}
	if gone == len(list) {
		if len(list) < Kept {
			list = append(list, nil)
		} else {
			gone--
		}
	}
	copy(list[1:gone+1], list[:gone])
	list[0] = r
	return list
}

// same reports whether two rejections are repetitions of each other, with the same device, cause,
// reason, listener and IP address.
func same(a, b *api.Refusal) bool {
	return a.Cause == b.Cause && a.Endpoint == b.Endpoint && a.Identity == b.Identity && a.Listener == b.Listener &&
		a.Device == b.Device && a.Subject == b.Subject && a.Reason == b.Reason && host(a) == host(b)
}

func host(r *api.Refusal) netip.Addr {
	at, _ := netip.ParseAddrPort(r.Address) // cannot fail, because Note formatted the address
	return at.Addr()
}

// join merges two entries for the same repeated rejection. It returns the newer entry with the sum of
// both counts and the earlier of the two First times.
func join(a, b api.Refusal) api.Refusal {
	if a.Time.After(b.Time) {
		a, b = b, a
	}
	b.Count += a.Count
	b.First = timing.Min(b.First, a.First)
	return b
}

// Of returns the device rejections that a tenant may see. These concern the tenant's own devices, and unknown
// devices whose certificate comes from a CA that the tenant has proven to own. If the argument strangers is
// true, all other unknown devices are included too. The tenant name is in its stored form (see
// access.Stored).
func (b *Book) Of(tenant string, strangers bool) []api.Refusal {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := copied(b.pages[listKey{tenant, false}])
	if tenant != "" {
		list = append(list, copied(b.pages[listKey{tenant, true}])...)
	}
	if strangers {
		list = append(list, copied(b.pages[listKey{"", true}])...)
	}
	return list
}

func copied(page []*api.Refusal) []api.Refusal {
	list := make([]api.Refusal, len(page))
	for i, r := range page {
		list[i] = *r
	}
	return list
}
