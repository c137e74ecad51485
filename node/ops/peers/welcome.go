package peers

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"time"

	"dormouse/cluster/stream"
	"dormouse/codec/format"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/util/timing"
)

// Welcome is what a node that joins must know before it has any data:
// version(1) shards(2) key(16) check(bytes) level(1). Version 3 adds further
// checks(bytes) up to the end.
type Welcome struct {
	Shards ids.Shards
	Key    ids.Key
	Check  []byte       // sealed under the cluster's keys for stored secrets; nil: nothing was
	Level  format.Level // at which the cluster writes

	MoreChecks [][]byte // one for each further key that a rotation requires
}

const (
	welcomeVersion1 = 1 // it has no level, and is read only to recognize a cluster at the oldest one
	welcomeVersion2 = 2
	welcomeVersion3 = 3 // during a rotation of the seal key
)

func (w Welcome) append(dst []byte) []byte {
	version := byte(welcomeVersion2)
	if len(w.MoreChecks) > 0 {
		version = welcomeVersion3
	}
	dst = append(dst, version, byte(w.Shards>>8), byte(w.Shards))
	dst = wire.AppendText(append(dst, w.Key[:]...), string(w.Check))
	dst = append(dst, byte(w.Level))
	for _, check := range w.MoreChecks {
		dst = wire.AppendText(dst, string(check))
	}
	return dst
}

func parseWelcome(b []byte) (w Welcome, err error) {
	f := wire.NewFields(b)
	version := f.Byte()
	w.Shards = ids.Shards(f.Uint16())
	copy(w.Key[:], f.Cut(len(w.Key)))
	w.Check = append([]byte(nil), f.Bytes()...)
	w.Level = format.OldestOpened
	if version >= welcomeVersion2 {
		w.Level = format.Level(f.Byte())
	}
	for version == welcomeVersion3 && f.Len() > 0 {
		w.MoreChecks = append(w.MoreChecks, bytes.Clone(f.Bytes()))
	}
	if f.Err() != nil || version < welcomeVersion1 || version > welcomeVersion3 || w.Level == 0 || w.Shards == 0 || w.Shards > ids.MaxShards {
		return Welcome{}, fmt.Errorf("cannot read the cluster's response to the join request: %w", wire.ErrFields)
	}
	return w, nil
}

// asking is the time that one address of the join list is given.
const asking = 5 * time.Second

// Ask finds one of the join list that answers, and what it says. It tries until
// ctx ends, or until one refuses this node for a reason that stays. waits is told
// why nobody answers, whenever that is another reason than before.
func Ask(ctx context.Context, join []string, o stream.DialOptions, waits func(reason error)) (Welcome, error) {
	last := ""
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		var faults []error
		for _, address := range join {
			w, err := askOne(ctx, address, o)
			if err == nil {
				err = checkJoinable(w.Level)
			}
			if err == nil {
				return w, nil
			}
			faults = append(faults, fmt.Errorf("%s: %w", address, err))
			if errors.Is(err, stream.ErrRefused) || errors.Is(err, ErrFormat) || errors.Is(err, errRestoring) {
				return Welcome{}, fmt.Errorf("cannot join the cluster: %w", errors.Join(faults...))
			}
		}
		reason := errors.Join(faults...)
		if reason != nil && reason.Error() != last {
			last = reason.Error()
			waits(reason)
		}
		if !timing.Sleep(ctx, pause) {
			return Welcome{}, fmt.Errorf("cannot join the cluster: no node in the --join list responds: %w", reason)
		}
	}
}

// checkJoinable returns an ErrFormat if this program cannot run at the format level of a cluster.
func checkJoinable(level format.Level) error {
	if level < format.LowestInForce {
		return fmt.Errorf("%w: the cluster writes format level %d, but this release runs only at level %d or higher. %s",
			ErrFormat, level, format.LowestInForce, MigrationAdvice)
	}
	return nil
}

func askOne(ctx context.Context, address string, o stream.DialOptions) (Welcome, error) {
	address, err := streamAddress(address)
	if err != nil {
		return Welcome{}, err
	}
	ctx, cancel := context.WithTimeout(ctx, asking)
	defer cancel()
	c, err := stream.Dial(ctx, address, o)
	if err != nil {
		return Welcome{}, err
	}
	defer c.Close()
	return callWelcome(ctx, c)
}

func callWelcome(ctx context.Context, c *stream.Client) (Welcome, error) {
	program := format.Program()
	answer, err := c.Call(ctx, kindWelcome, []byte{byte(program.Oldest), byte(program.Newest)})
	if err != nil {
		return Welcome{}, retold(err)
	}
	return parseWelcome(answer)
}

// serveWelcome tells a node that wants to join what it must know. It says which
// format levels it reads: oldest(1) newest(1).
func (p *Peers) serveWelcome(from ids.Node, request []byte) ([]byte, error) {
	if err := p.checkRestoreIsComplete(); err != nil {
		return nil, err
	}
	f := wire.NewFields(request)
	reads := format.Range{Oldest: format.Level(f.Byte()), Newest: format.Level(f.Byte())}
	if f.Err() != nil {
		return nil, fmt.Errorf("cannot read a request to join the cluster: %w", f.Err())
	}
	w := p.o.Welcome()
	if err := p.mustRead(from.String(), reads); err != nil {
		p.o.Log.Warn("rejected a node's request to join the cluster", "node", from.String(), "reason", err)
		return nil, err
	}
	w.Level = p.o.Formats.Level()
	return w.append(nil), nil
}

// streamAddress is where the node that gossips at an address has its streams.
func streamAddress(gossip string) (string, error) {
	host, port, err := net.SplitHostPort(gossip)
	if err != nil {
		return "", err
	}
	n, err := strconv.Atoi(port)
	if err != nil || n <= 0 || n >= 1<<16-1 {
		return "", fmt.Errorf("%q is not a valid cluster port: it must be a number from 1 to 65534", port)
	}
	return net.JoinHostPort(host, strconv.Itoa(n+1)), nil
}
