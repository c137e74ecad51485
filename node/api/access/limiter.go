package access

import (
	"crypto/sha256"
	"net/netip"
	"time"

	"github.com/hashicorp/golang-lru/v2/simplelru"
)

// Subject is what failures are counted by: a user's name, whether or not he exists,
// the two of a name and a source, or a source. It holds a hash of the name: people type passwords where names
// belong.
type Subject [17]byte

const (
	subjectUser   = 'u'
	subjectPair   = 'p'
	subjectSource = 's'
)

// Name is the subject of a user.
func Name(tenant, user string) (s Subject) {
	sum := sha256.Sum256([]byte(tenant + "/" + user))
	s[0] = subjectUser
	copy(s[1:], sum[:])
	return s
}

// Pair is the subject of a user at a source that he logged in from before: who
// attacks his name from elsewhere does not lock him out there.
func Pair(tenant, user string, source netip.Addr) (s Subject) {
	prefix := Source(source)
	sum := sha256.Sum256([]byte(tenant + "/" + user + "/" + string(prefix[:])))
	s[0] = subjectPair
	copy(s[1:], sum[:])
	return s
}

// Source is the subject of an address: its /24, or /64 of IPv6, which one person
// has for himself. An invalid address is a subject, too.
func Source(a netip.Addr) (s Subject) {
	s[0] = subjectSource
	a = a.Unmap().WithZone("")
	bits := 64
	if a.Is4() {
		bits = 24
	}
	if p, err := a.Prefix(bits); err == nil {
		b := p.Addr().As16()
		copy(s[1:], b[:])
	}
	return s
}

// policy of a subject.
func (s *Subject) policy() Policy {
	if s[0] == subjectSource {
		return SourcePolicy
	}
	return UserPolicy
}

// Past says that a count of the subject is as good as none.
func (s *Subject) Past(c Count, now time.Time) bool { return s.policy().Past(c, now) }

// MaxSubjects bounds the users, and the sources, whose failures a node remembers;
// the one whose last failure is oldest goes.
const MaxSubjects = 1 << 14

// Limiter counts the failures that this node saw. Its owner guards it.
type Limiter struct {
	users, sources table
}

// NewLimiter makes one for most users and as many sources.
func NewLimiter(most int) *Limiter { return &Limiter{newTable(most), newTable(most)} }

func (l *Limiter) table(s *Subject) *table {
	if s[0] == subjectSource {
		return &l.sources
	}
	return &l.users
}

// Check answers how long the subject is locked still, 0: it is not. shared is what
// the cluster knows of it.
func (l *Limiter) Check(s Subject, shared Count, now time.Time) time.Duration {
	c := l.table(&s).get(s).plausibleAt(now).Merge(shared.plausibleAt(now))
	return max(0, c.Until.Sub(now))
}

// Fail counts a failure on top of what is known here and in the cluster. locked
// says that it locked the subject: others should know.
func (l *Limiter) Fail(s Subject, shared Count, now time.Time) (c Count, locked bool) {
	t := l.table(&s)
	before := t.get(s).plausibleAt(now).Merge(shared.plausibleAt(now))
	c = s.policy().Fail(before, now)
	t.Add(s, c)
	return c, c.Until.After(before.Until)
}

// Undo takes back a failure that was counted before it was known to be none.
func (l *Limiter) Undo(s Subject) {
	t := l.table(&s)
	c := t.get(s)
	if c.Failures <= 1 {
		t.Remove(s)
		return
	}
	if c.Failures--; c.Failures <= s.policy().Free {
		c.Until = time.Time{}
	}
	t.Add(s, c)
}

// Count is what this node knows of a subject.
func (l *Limiter) Count(s Subject) Count { return l.table(&s).get(s) }

// Forget ends the count of a subject: it succeeded.
func (l *Limiter) Forget(s Subject) { l.table(&s).Remove(s) }

// Len is how many subjects are remembered.
func (l *Limiter) Len() int { return l.users.Len() + l.sources.Len() }

// table holds counts in the order of their last failure. Reading a count does not change that order.
type table struct{ *simplelru.LRU[Subject, Count] }

func newTable(most int) table {
	counts, _ := simplelru.NewLRU[Subject, Count](max(most, 1), nil) // the size is valid
	return table{counts}
}

func (t *table) get(s Subject) Count {
	c, _ := t.Peek(s)
	return c
}

// plausibleAt drops a lock that lasts longer than any policy allows, because a clock that was ahead has set it.
func (c Count) plausibleAt(now time.Time) Count {
	if c.Until.Sub(now) > 24*time.Hour {
		return Count{}
	}
	return c
}
