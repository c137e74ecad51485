package subscriptions

import (
	"cmp"
	"context"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

var (
	countGapMethod = owner.NewVoid("subscriptions.countGap", owner.Again, (*Service).countReadGap)
	findGapMethod  = owner.NewVoid("subscriptions.findGap", owner.Again, (*Service).findGap)
)

// span is a time range in which the change log has lost changes, covering one or more gaps. Its limits
// are row numbers of the log, which correspond to times. The zero span means that there is no gap.
type span struct {
	From   uint64 `json:"from,string"` // 0 if the start is unknown
	To     uint64 `json:"to,string"`
	Reason string `json:"reason"` // cause of the gap that ends last
}

func spanOf(gap *feed.Message) span {
	var data feed.GapData
	_ = json.Unmarshal(gap.Data, &data) // cannot fail, because package feed has encoded the data
	return spanBetween(data.From, data.To, data.Reason)
}

func spanBetween(from, to time.Time, reason string) span {
	s := span{To: changelog.NumberAt(to), Reason: reason}
	if !from.IsZero() {
		s.From = changelog.NumberAt(from)
	}
	return s
}

// join returns the smallest span that covers both s and other.
func (s span) join(other span) span {
	if s.To < other.To {
		s, other = other, s
	}
	if other.To != 0 {
		s.From = min(s.From, other.From)
	}
	return s
}

// isSameGap reports whether two spans describe the same gap in the change log. The gap may have grown
// between the two observations.
func (s span) isSameGap(other span) bool {
	return s.To == other.To || s.From != 0 && other.From != 0 && s.From < other.To && other.From < s.To
}

// losses is the stored record of the changes that one subscription has lost in one shard. It is separate from
// the record of delivery statistics (tally), because losses are also recorded while the subscription is not
// delivering.
type losses struct {
	gaps       uint64
	generation uint64 // the log reader's generation at the time of the last gap
	last       span
	unraised   span // the time range that no alarm has reported yet
}

// lossesKey returns the storage key of the record of a subscription's lost changes. The key sorts between the
// subscription's delivery statistics and its dead letters.
func lossesKey(r feed.Reader) []byte { return append(r.Key(), 0) }

// add records a gap, a range of changes that a subscription has lost. Each gap is counted only once, even if
// it is read repeatedly or grows. The argument generation is the generation of the subscription's log reader,
// which increases with each rewind.
func (l *losses) add(generation uint64, gap span) {
	if generation > 1 && gap.Reason == changelog.NotLogged.String() { // it was rewound to before it wanted these changes
		return
	}
	if generation != l.generation || !gap.isSameGap(l.last) {
		l.gaps++
		l.generation = generation
		l.last = span{}
	}
	if grown := l.last.join(gap); grown != l.last {
		l.last, l.unraised = grown, l.unraised.join(gap)
	}
}

// rewound is the reason of the span between the time to which a subscription is rewound and the start of the log. The
// changes of that span cannot be repeated, but the subscription has not missed them.
const rewound = "rewound"

func (l losses) append(dst []byte) []byte {
	dst = binary.AppendUvarint(binary.AppendUvarint(append(dst, recordVersion), l.gaps), l.generation)
	for _, s := range []span{l.last, l.unraised} {
		dst = wire.AppendText(binary.AppendUvarint(binary.AppendUvarint(dst, s.From), s.To), s.Reason)
	}
	return dst
}

func parseLosses(value []byte) (losses, error) {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		f.Fail()
	}
	l := losses{f.Uvarint(), f.Uvarint(), span{f.Uvarint(), f.Uvarint(), f.Text()}, span{f.Uvarint(), f.Uvarint(), f.Text()}}
	if err := f.Err(); err != nil {
		return losses{}, fmt.Errorf("cannot read the record of missed changes: %w", err)
	}
	return l, nil
}

func (s *shared) loadLosses(shard ids.Shard, r feed.Reader) (losses, error) {
	value, found, err := s.env.State.Get(shard, wire.ClassDeadLetter, lossesKey(r), nil)
	if err != nil || !found {
		return losses{}, err
	}
	return parseLosses(value)
}

// changeLosses loads the losses record of a log reader in a shard, lets change modify it, and commits
// the result. It does nothing if the reader no longer exists.
func (s *shared) changeLosses(ctx context.Context, at owner.Here, r feed.Reader, change func(l *losses, p feed.Place)) error {
	s.repairs[at.Shard()].Lock() // prevents the reader from being removed concurrently
	defer s.repairs[at.Shard()].Unlock()
	p, found, placeErr := s.findPlace(at.Shard(), r)
	old, err := s.loadLosses(at.Shard(), r)
	err = cmp.Or(placeErr, err)
	if err != nil || !found {
		return err
	}
	changed := old
	change(&changed, p)
	if changed == old {
		return nil
	}
	// The lock must be held until the outcome of the write is known, even if ctx ends.
	err = at.Write(context.WithoutCancel(ctx), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassDeadLetter, lossesKey(r), changed.append(nil))
		return nil
	})
	if err == nil && changed.gaps > old.gaps {
		s.findEntry(r).health.addGap()
	}
	return err
}

func (s *shared) findPlace(shard ids.Shard, r feed.Reader) (p feed.Place, found bool, err error) {
	value, found, err := s.env.State.Get(shard, wire.ClassReader, r.Key(), nil)
	if found {
		p, err = changelog.ParsePlace(r.Key(), value)
	}
	return p, found, err
}

// countGap adds a gap (a range of lost changes) to the stored losses of a subscription's log reader. The
// argument generation, which increases with each rewind, is the reader's generation when it found the gap.
// Pass 0 for the current generation.
func (s *shared) countGap(ctx context.Context, at owner.Here, r feed.Reader, generation uint64, gap span) error {
	return s.changeLosses(ctx, at, r, func(l *losses, p feed.Place) { l.add(max(cmp.Or(generation, p.Generation), l.generation), gap) })
}

// noteDiscarded records that dead letters are about to be deleted for lack of room, so that watchLosses raises the alarm.
// They do not count as a gap, because the change log has not lost them.
func (s *shared) noteDiscarded(ctx context.Context, shard ids.Shard, r feed.Reader, discarded span) error {
	at, led := s.o.Door.Led(shard)
	if !led {
		return endpoint.ErrElsewhere
	}
	return s.changeLosses(ctx, at, r, func(l *losses, _ feed.Place) { l.unraised = l.unraised.join(discarded) })
}

type gapArgs struct {
	readerArgs
	Generation uint64 `json:"generation,omitempty"` // the reader's generation; 0 means the current one
	Gap        span   `json:"gap"`
}

// countReadGap runs at a shard's leader, and records a gap in the change log that a sender or a mailer
// has read. It then wakes watchLosses, which raises the alarm.
func (s *Service) countReadGap(ctx context.Context, at owner.Here, a *gapArgs) error {
	defer timing.Wake(s.gapRead)
	return s.countGap(ctx, at, s.readerOf(&a.readerArgs), a.Generation, a.Gap)
}

// reportGap asks the leader of a shard to record a gap that a subscription has read from that shard's
// change log.
func (s *shared) reportGap(ctx context.Context, d *definition, shard ids.Shard, generation uint64, gap span) error {
	return countGapMethod.Do(ctx, &Service{s, d.tenant}, gapArgs{readerArgs{owner.In(shard), d.Record.ID}, generation, gap})
}

type findGapArgs struct {
	readerArgs
	RewindTo uint64 `json:"rewindTo,string,omitempty"` // the row number to which the reader is about to be moved
}

// findGap records the gap behind a reader's cursor. It also notes the gap that a rewind will put there as known, so that it
// does not count as a loss.
func (s *Service) findGap(ctx context.Context, at owner.Here, a *findGapArgs) error {
	p, found, err := s.findPlace(at.Shard(), s.readerOf(&a.readerArgs))
	if err != nil || !found {
		return err
	}
	err = s.countNextGap(ctx, at, p)
	if err != nil || a.RewindTo == 0 {
		return err
	}
	p.Cursor = changelog.Cursor{Number: a.RewindTo - 1}
	gap, err := s.o.Log.GapBehind(at, p)
	if err != nil || gap == nil || gap.Cursor.Number < a.RewindTo {
		return err
	}
	return s.changeLosses(ctx, at, p.Reader, func(l *losses, p feed.Place) {
		l.generation = p.Generation + 1
		l.last = spanOf(gap)
		l.last.Reason = rewound
	})
}

// countNextGap checks whether the change log has dropped changes that the reader at p has not read yet,
// and if so records that gap in the reader's losses.
func (s *shared) countNextGap(ctx context.Context, at owner.Here, p feed.Place) error {
	_, gap, err := s.measureProgress(at, p)
	if err != nil || gap.To == 0 {
		return err
	}
	return s.countGap(ctx, at, p.Reader, p.Generation, gap)
}

// findGaps asks each shard's leader to record the changes that were dropped from the log before the
// subscription could read them (see countNextGap). It skips shards that do not respond within stopPatience.
// The argument rewindTo is 0, or the row number to which the subscription is about to be rewound.
func (s *Service) findGaps(ctx context.Context, d *definition, rewindTo uint64) {
	ctx, cancel := context.WithTimeout(ctx, stopPatience)
	defer cancel()
	_ = s.eachShard(func(in owner.InShard) error {
		return findGapMethod.Do(ctx, s.In(d.tenant), findGapArgs{readerArgs{in, d.Record.ID}, rewindTo})
	})
}
