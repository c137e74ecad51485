package subscriptions

import (
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"strings"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/codec/wire"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// lostSessionWarning is how long a subscription's status warns that the MQTT broker has lost the
// session for commands. The period is longer than a weekend.
const lostSessionWarning = 72 * time.Hour

// brokerSession describes the MQTT session in which a broker queues a subscription's commands. It is stored
// in a shard (see homeOf) rather than in memory, so that a node can detect the loss of a session that another
// node created.
type brokerSession struct {
	name   uint32        // the value of record.CommandSession
	expiry time.Duration // the session expiry interval that the broker granted
	lostAt time.Time     // when a node last found that the broker had lost the session
}

// sessionKey returns the storage key of a subscription's brokerSession record. The key sorts between the
// subscription's record of lost changes and its dead letters.
func sessionKey(r feed.Reader) []byte { return append(r.Key(), 0, 0) }

func (b *brokerSession) append(dst []byte) []byte {
	dst = binary.AppendUvarint(append(dst, recordVersion), uint64(b.name))
	return wire.AppendTime(binary.AppendUvarint(dst, uint64(b.expiry/time.Second)), b.lostAt)
}

func parseSession(value []byte) (*brokerSession, error) {
	f := wire.NewFields(value)
	if f.Byte() != recordVersion {
		f.Fail()
	}
	b := &brokerSession{uint32(f.Uvarint()), time.Duration(f.Uvarint()) * time.Second, f.Time()}
	if err := f.Err(); err != nil {
		return nil, fmt.Errorf("cannot read the stored state of an MQTT session: %w", err)
	}
	return b, nil
}

// warning returns the text for a subscription's status that explains which MQTT commands have been or
// could be lost. It returns "" if there is no such risk or if b is nil.
func (b *brokerSession) warning(now time.Time) string {
	var sentences []string
	switch {
	case b == nil:
		return ""
	case b.expiry == 0:
		sentences = append(sentences, "The MQTT broker does not keep sessions, so commands that are published while no node is connected are lost.")
	case b.expiry < target.CommandSessionExpiry:
		sentences = append(sentences, fmt.Sprintf("The MQTT broker keeps the session for only %d s, so commands are lost if no node is connected for longer than that.", b.expiry/time.Second))
	}
	if now.Sub(b.lostAt) < lostSessionWarning {
		sentences = append(sentences, fmt.Sprintf("At %s, the MQTT broker reported that it had lost the session. Commands that were published while no node was connected are lost.", b.lostAt.UTC().Format(time.RFC3339)))
	}
	return strings.Join(sentences, " ")
}

// loadSession returns the state of the MQTT session in which a subscription receives commands, or nil if that
// session has not started yet. It must be called on the leader of the shard that stores this state (see
// homeOf).
func (s *shared) loadSession(d *definition, h *health) (*brokerSession, error) {
	b := h.unsavedSession.Load()
	if b == nil {
		value, found, err := s.env.State.Get(s.homeOf(d), wire.ClassDeadLetter, sessionKey(d.reader()), nil)
		if err != nil || !found {
			return nil, err
		}
		if b, err = parseSession(value); err != nil {
			return nil, err
		}
	}
	if b.name != d.Record.CommandSession {
		return nil, nil
	}
	return b, nil
}

// noteSession records whether the MQTT broker has resumed the session for commands, and the expiry
// interval that it granted. If this state cannot be stored, it is kept in memory.
func (s *shared) noteSession(ctx context.Context, d *definition, h *health, resumed bool, expiry time.Duration) {
	logger := s.logger.With("tenant", access.Named(d.tenant), "subscription", d.Name)
	behind := s.o.Door.Barrier(ctx, s.homeOf(d))
	old, err := s.loadSession(d, h)
	b := &brokerSession{name: d.Record.CommandSession, expiry: expiry}
	if old != nil {
		b.lostAt = old.lostAt
		if !resumed {
			b.lostAt = time.Now()
			logger.Warn("the MQTT broker has lost the session for receiving commands; commands may have been lost")
		}
	}
	h.unsavedSession.Store(b)
	err = cmp.Or(behind, err)
	if err == nil {
		err = s.saveSession(ctx, d, b)
	}
	if err == nil {
		h.unsavedSession.Store(nil)
	} else if ctx.Err() == nil {
		logger.Warn("cannot store the state of the MQTT session for receiving commands", "error", err)
	}
}

// saveSession stores the state of a subscription's MQTT session in the shard that homeOf assigns to the
// subscription. It stores nothing if the subscription has been removed or this node does not lead that shard.
func (s *shared) saveSession(ctx context.Context, d *definition, b *brokerSession) error {
	home := s.homeOf(d)
	s.repairs[home].Lock() // prevents the subscription's records from being removed concurrently
	defer s.repairs[home].Unlock()
	now, err := s.find(d.tenant, d.Name)
	at, led := s.o.Door.Led(home)
	if err != nil || now.Record.ID != d.Record.ID || !led {
		return err
	}
	// The lock must be held until the outcome of the write is known, even if ctx ends.
	return at.Write(context.WithoutCancel(ctx), func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassDeadLetter, sessionKey(d.reader()), b.append(nil))
		return nil
	})
}
