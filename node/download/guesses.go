package download

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// maxGuesses bounds the wrong tokens of one address in a second. The time is short because
	// many devices share the address of a NAT.
	maxGuesses = 20
	// maxGuessers bounds the addresses that are counted in a second.
	maxGuessers = 16384
)

// guesses counts wrong tokens by address. It may be used concurrently.
type guesses struct {
	mu     sync.Mutex // guards what follows
	second int64
	wrong  map[netip.Addr]int
}

// allowed reports that an unknown token of the address may be looked up now.
func (g *guesses) allowed(from netip.Addr, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.second != now.Unix() || g.wrong[network(from)] < maxGuesses
}

func (g *guesses) add(from netip.Addr, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.wrong == nil || g.second != now.Unix() {
		g.second, g.wrong = now.Unix(), map[netip.Addr]int{}
	}
	if len(g.wrong) < maxGuessers {
		g.wrong[network(from)]++
	}
}

// network is an IPv4 address, or the /64 that one IPv6 host can choose from.
func network(a netip.Addr) netip.Addr {
	if a = a.Unmap(); a.Is6() {
		return netip.PrefixFrom(a, 64).Masked().Addr()
	}
	return a
}
