package keyring

import "slices"

const (
	// maxEnded limits the ended keys that an account remembers.
	maxEnded = 32
	// fewEnded limits the ended keys that a failed handshake tries.
	fewEnded = MaxOlder
)

// shorten returns at most limit keys of a list of ended keys. The device's first key always stays, because it is in the
// factory's lists.
func shorten[K any](ended []K, limit int) []K {
	if len(ended) <= limit {
		return ended
	}
	return slices.Concat(ended[:limit-1], ended[len(ended)-1:])
}

// LikelyEnded returns the few ended keys that a rejected handshake has most likely used: the latest ones and the first.
func (a *Account) LikelyEnded() []Key { return shorten(a.Ended, fewEnded) }
