package download

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// maxGuesses is the maximum number of invalid download tokens that one address may try per second.
	// The period is short because many devices may share the address of a NAT.
	maxGuesses = 20
	// maxGuessers is the maximum number of addresses whose invalid tokens are counted within one
	// second.
	maxGuessers = 16384
)

// guesses counts invalid download tokens per source address, to limit token guessing. It is safe for
// concurrent use.
type guesses struct {
	mu     sync.Mutex // guards the fields below
	second int64
	wrong  map[netip.Addr]int
}

// allowed reports whether an unknown token from the given address may be looked up. It returns false
// once the address has sent maxGuesses invalid tokens in the current second.
func (g *guesses) allowed(from netip.Addr, now time.Time) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.second != now.Unix() || g.wrong[guessCountingKey(from)] < maxGuesses
}

func (g *guesses) add(from netip.Addr, now time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.wrong == nil || g.second != now.Unix() {
		g.second = now.Unix()
		g.wrong = map[netip.Addr]int{}
	}
	if len(g.wrong) < maxGuessers {
		g.wrong[guessCountingKey(from)]++
	}
}

// guessCountingKey returns the key under which an address is counted: the address itself for IPv4, or its /64
// prefix for IPv6, because one IPv6 host can choose any address in that prefix.
func guessCountingKey(a netip.Addr) netip.Addr {
	a = a.Unmap()
	if a.Is6() {
		return netip.PrefixFrom(a, 64).Masked().Addr()
	}
	return a
}
