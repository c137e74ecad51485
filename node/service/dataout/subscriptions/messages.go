package subscriptions

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/core/listing"
	"dormouse/node/core/owner"
	"dormouse/node/service/dataout/feed"
)

var (
	messagesMethod      = owner.New("subscriptions.messages", owner.Again, (*Service).readMessages)
	deleteLettersMethod = owner.NewVoid("subscriptions.deleteLetters", owner.Again, (*Service).deleteLetters)
)

// readerArgs are the arguments of a call to a shard's leader that identify one subscription of the
// calling tenant in that shard.
type readerArgs struct {
	owner.InShard
	ID uint64 `json:"reader,string"`
}

func (s *Service) readerOf(a *readerArgs) feed.Reader {
	return feed.Reader{Tenant: s.tenant, ID: a.ID, Service: changelog.Subscriptions}
}

// findReadable returns the named subscription for a user who wants to read its stored messages. In
// addition to the checks of findFor, it requires permission for the kinds of changes that the
// subscription forwarded in the past, because stored messages may have those kinds.
func (s *shared) findReadable(by *access.Principal, name string) (definition, error) {
	d, err := s.findFor(by, name)
	if err == nil {
		err = by.Must(feed.ReadPermissions(d.Record.FormerKinds))
	}
	return d, err
}

// Messages returns the most recent messages that the subscription's target has acknowledged, newest
// first. These messages exist only in the memory of the nodes that sent them, so the messages of a
// shard that does not respond are missing.
func (s *Service) Messages(ctx context.Context, by *access.Principal, name string) (list []Sent, err error) {
	d, err := s.findReadable(by, name)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	var mu sync.Mutex
	_ = s.eachShard(func(in owner.InShard) error {
		some, err := messagesMethod.Call(ctx, s.In(d.tenant), readerArgs{in, d.Record.ID})
		mu.Lock()
		defer mu.Unlock()
		list = append(list, some...)
		return err
	})
	slices.SortFunc(list, func(a, b Sent) int { return cmp.Or(b.Time.Compare(a.Time), newestFirst(a, b)) })
	return list[:min(len(list), keptMessages)], nil
}

func newestFirst(a, b Sent) int { return strings.Compare(b.SortKey(), a.SortKey()) }

func (s *Service) readMessages(_ context.Context, at owner.Here, a *readerArgs) (list []Sent, err error) {
	e := s.findEntry(s.readerOf(a))
	for _, l := range e.health.recentIn(at.Shard()) {
		isErased, err := s.isErased(at.Shard(), s.tenant, l)
		if err != nil {
			return nil, err
		}
		if !isErased {
			list = append(list, l.present(&e.definition.Record.Target))
		}
	}
	return list, nil
}

// DeadLetters returns up to limit dead letters (rejected messages) of the named subscription, newest message
// first. To get the next page, pass the SortKey of the previous page's last entry as the argument after.
func (s *Service) DeadLetters(by *access.Principal, name, after string, limit int) (list []Sent, err error) {
	d, err := s.findReadable(by, name)
	if err != nil {
		return nil, err
	}
	err = listing.AskInOrder(s.o.State, listing.ShardRange(0, ids.Shard(s.env.Shards)), func(shard ids.Shard) (list []Sent, err error) {
		var bad error
		err = scanLetters(s.o.State, shard, d.reader(), func(_ changelog.Cursor, value []byte) {
			if l, err := parseLetter(value); err != nil {
				bad = err
			} else if sent := l.present(&d.Record.Target); after == "" || sent.SortKey() < after {
				list = append(list, sent)
			}
		})
		return list, errors.Join(err, bad)
	}, func(some []Sent) (more bool, err error) {
		list = append(list, some...)
		slices.SortFunc(list, newestFirst)
		list = slices.Delete(list, min(len(list), limit), len(list))
		return true, nil
	})
	return list, err
}

// DeleteDeadLetters deletes all dead letters (rejected messages) of the named subscription in every
// shard.
func (s *Service) DeleteDeadLetters(ctx context.Context, by *access.Principal, name string) error {
	d, err := s.findReadable(by, name)
	if err != nil {
		return err
	}
	return s.eachShard(func(in owner.InShard) error {
		return deleteLettersMethod.Do(ctx, s.In(d.tenant), readerArgs{in, d.Record.ID})
	})
}

func (s *Service) deleteLetters(ctx context.Context, at owner.Here, a *readerArgs) error {
	from, to := letterRange(s.readerOf(a))
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.DeleteRange(wire.ClassDeadLetter, from, to)
		return nil
	})
}
