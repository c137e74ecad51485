package coaptcp

import (
	"crypto/sha256"
	"sync"
	"time"
)

const (
	// freeRejections is the number of consecutive rejections of a certificate that are reported without a delay.
	freeRejections = 3
	// The delay of further rejections doubles between these limits.
	minPenalty = time.Second
	maxPenalty = 30 * time.Second

	// penaltyPeriod is the length of the periods in which rejections are counted. Only the last two periods are kept.
	penaltyPeriod = 2 * time.Minute
	// maxPenalized limits the certificates that are remembered in one period.
	maxPenalized = 1 << 16
)

// penalties slows down clients that reconnect at once whenever they are rejected. Such a device would otherwise make
// many handshakes per second, and use up its battery and its data plan. The zero value is ready for concurrent use.
type penalties struct {
	mu                sync.Mutex
	periodStart       time.Time
	current, previous map[certificateHash]uint8 // the numbers of consecutive rejections
}

type certificateHash [8]byte

func hashCertificate(der []byte) certificateHash {
	sum := sha256.Sum256(der)
	return certificateHash(sum[:])
}

// noteRejection counts the rejection of a client, and returns how long the server should wait before it tells the client.
func (p *penalties) noteRejection(now time.Time, certificate certificateHash) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if elapsed := now.Sub(p.periodStart); elapsed >= penaltyPeriod {
		p.periodStart = now
		p.previous = p.current
		p.current = map[certificateHash]uint8{}
		if elapsed >= 2*penaltyPeriod {
			p.previous = nil
		}
	}
	earlier, isKnown := p.current[certificate]
	if !isKnown && len(p.current) >= maxPenalized {
		return maxPenalty
	}
	earlier = max(earlier, p.previous[certificate])
	delay := time.Duration(0)
	if earlier >= freeRejections {
		delay = minPenalty << (earlier - freeRejections)
	}
	if delay < maxPenalty {
		earlier++
	}
	p.current[certificate] = earlier
	return min(delay, maxPenalty)
}

// noteSuccess forgets the rejections of a client that has been accepted.
func (p *penalties) noteSuccess(certificate certificateHash) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.current, certificate)
	delete(p.previous, certificate)
}
