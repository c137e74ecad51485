package refusals

import (
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"dormouse/codec/wire"
	"dormouse/internal/timing"
	"dormouse/node/backend"
)

const (
	// Kept is how many refusals of strangers, and of the devices of each tenant, are kept.
	Kept = 100
	// fromOne is how many strangers among them may come from one address, so that whoever tries names
	// does not hide the others.
	fromOne = Kept / 4
	// maxPages bounds the lists: when there are more, the one that was quiet longest goes.
	maxPages = 64
	// perSecond bounds the refusals of a cause that are looked at; others are counted.
	perSecond = 64
)

// Refused is a device that was refused.
type Refused struct {
	Path     wire.ReturnPath
	Endpoint string // as it said, or as it is known
	Identity string // likewise
	Device   string // ID of its managed object; "": a stranger
	Tenant   string // of a device that is known or whose CA is, by the name that records have for it
	Subject  string // of its certificate
	Why      string // the words of a refusal whose cause is Other; a sentence for a cause about certificates
}

// owner is whom a list is for.
type owner struct {
	tenant  string
	strange bool
}

// Book is what a node remembers. Its methods may be called concurrently, and do not block.
type Book struct {
	log *slog.Logger

	mu     sync.Mutex
	closed bool
	pages  map[owner][]*backend.Refusal // the newest first
	told   [causes]told
}

// New makes an empty one.
func New(log *slog.Logger) *Book { return &Book{log: log, pages: map[owner][]*backend.Refusal{}} }

// Note takes a refusal, which about describes; it is not called when there are too many.
func (b *Book) Note(c Cause, about func() Refused) {
	now := time.Now()
	b.mu.Lock()
	defer b.mu.Unlock()
	t := &b.told[c]
	if b.closed || !t.looks(now) {
		t.others++
		return
	}
	d := about()
	r := &backend.Refusal{
		Time: now.UTC().Truncate(time.Millisecond), Count: 1, Endpoint: clean(d.Endpoint, maxText), Identity: clean(d.Identity, maxText),
		Address: d.Path.Peer.String(), Listener: listener(&d.Path), Cause: c.String(), Reason: c.sentence(d.Why), Device: d.Device,
		Subject: clean(d.Subject, maxWhy),
	}
	r.First = r.Time
	whose := owner{d.Tenant, d.Device == ""}
	b.tell(now, t, r)
	b.keep(whose, r)
}

// Miss counts one of which nothing is known.
func (b *Book) Miss(c Cause) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.told[c].others++
}

func listener(p *wire.ReturnPath) string {
	switch {
	case p.Bootstrap():
		return "bootstrap"
	case p.Secure():
		return "coaps"
	}
	return "coap"
}

// keep puts a refusal in front of its list. mu is held.
func (b *Book) keep(whose owner, r *backend.Refusal) {
	if _, found := b.pages[whose]; !found && len(b.pages) >= maxPages {
		b.forget()
	}
	most := Kept
	if whose.strange {
		most = fromOne
	}
	b.pages[whose] = put(b.pages[whose], r, most)
}

// forget drops the list that was quiet longest. mu is held.
func (b *Book) forget() {
	var oldest owner
	var at time.Time
	for whose, list := range b.pages {
		if at.IsZero() || list[0].Time.Before(at) {
			oldest, at = whose, list[0].Time
		}
	}
	delete(b.pages, oldest)
}

// put adds r in front, or joins it with what is there of the same device and reason. At
// most so many may come from one address.
func put(list []*backend.Refusal, r *backend.Refusal, most int) []*backend.Refusal {
	gone, from := len(list), 0
	for i, old := range list {
		if same(old, r) {
			joined := join(*old, *r)
			gone, r = i, &joined
			break
		}
		if host(old) == host(r) {
			if from++; from >= most {
				gone = i // the oldest of them, in the end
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

// same says that two refusals are one that happened again.
func same(a, b *backend.Refusal) bool {
	return a.Cause == b.Cause && a.Endpoint == b.Endpoint && a.Identity == b.Identity && a.Listener == b.Listener &&
		a.Device == b.Device && a.Subject == b.Subject && a.Reason == b.Reason && host(a) == host(b)
}

func host(r *backend.Refusal) netip.Addr {
	at, _ := netip.ParseAddrPort(r.Address) // ours
	return at.Addr()
}

// join is the newer one, with what the other counted.
func join(a, b backend.Refusal) backend.Refusal {
	if a.Time.After(b.Time) {
		a, b = b, a
	}
	b.Count += a.Count
	b.First = timing.Min(b.First, a.First)
	return b
}

// Of are the refusals that a tenant may see, by the name that records have for it: those of
// its devices, those of unknown devices under a CA that it has proven and, for whom that is meant, strangers.
func (b *Book) Of(tenant string, strangers bool) []backend.Refusal {
	b.mu.Lock()
	defer b.mu.Unlock()
	list := copied(b.pages[owner{tenant, false}])
	if tenant != "" {
		list = append(list, copied(b.pages[owner{tenant, true}])...)
	}
	if strangers {
		list = append(list, copied(b.pages[owner{"", true}])...)
	}
	return list
}

func copied(page []*backend.Refusal) []backend.Refusal {
	list := make([]backend.Refusal, len(page))
	for i, r := range page {
		list[i] = *r
	}
	return list
}
