package decoders

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"time"

	"dormouse/actors/decoding"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/owner"
)

// progress records how far a shard has got with re-decoding a tenant's stored payloads
// (docs/formats/decoders.md).
type progress struct {
	api.Redecoded
	Revision uint64 `json:"revision"`       // the minimum revision of the decoder to use
	Next     []byte `json:"next,omitempty"` // the key at which to continue; nil when finished
}

// prefix returns the key prefix of the stored payloads that the re-decoding may cover: those of the
// selected device, or of the whole tenant.
func (p *progress) prefix(tenant string) []byte {
	device, _ := ids.ParseObject(cmp.Or(p.Device, "0")) // cannot fail: Redecode has validated the ID
	return decoder.KeptPrefix(tenant, device)
}

// addTo merges one shard's re-decoding progress into the decoder's API representation d. It does
// nothing if p is nil.
func (p *progress) addTo(d *api.Decoder) {
	if p == nil {
		return
	}
	*d.Redecoding = *d.Redecoding || p.Next != nil
	if all := d.LastRedecode; all == nil || all.Started.Before(p.Started) {
		d.LastRedecode = &p.Redecoded
	} else if all.Started.Equal(p.Started) {
		all.Replaced += p.Replaced
		all.Failed += p.Failed
		all.Failure = cmp.Or(all.Failure, p.Failure)
	}
}

// readProgress returns a shard's re-decoding progress for the named decoder, or nil if re-decoding was
// never requested in that shard.
func (s *Service) readProgress(shard ids.Shard, name string) (p *progress, err error) {
	record, found, err := s.o.Env.State.Get(shard, wire.ClassPayload, decoder.ProgressKey(s.tenant, name), nil)
	if found {
		err = json.Unmarshal(record, &p)
	}
	return p, err
}

func (s *Service) saveProgress(ctx context.Context, at owner.Here, name string, p *progress) error {
	record, err := json.Marshal(p)
	return at.Write(ctx, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		fx.Batch.Put(wire.ClassPayload, decoder.ProgressKey(s.tenant, name), record)
		return err
	})
}

var errRedecoding = api.Refuse(api.ErrConflict, "The payloads of this decoder are already being decoded again. Wait until that has finished.")

// Redecode starts a background run in which a script or built-in decoder decodes its stored payloads again.
// It starts the shards in ascending order and stops at the first error, so of two concurrent requests, the
// one that reaches the first shard first wins in all shards. It implements api.Decoders.
func (s *Service) Redecode(ctx context.Context, tenant, name string, r api.Redecode) error {
	s = s.In(access.Stored(tenant))
	d, err := s.Decoder(ctx, tenant, name)
	device, badDevice := ids.ParseObject(r.Device)
	switch {
	case err != nil:
		return err
	case d.Kind == api.DecoderURL:
		return unprocessable("Only scripts and built-in decoders keep their payloads, but %s is an HTTP service.", name)
	case r.Device != "" && (badDevice != nil || device == 0):
		return rejectField("device", "%.40q is not a valid device ID.", r.Device)
	case !r.To.IsZero() && !r.From.Before(r.To):
		return unprocessable("%s must be earlier than %s.", platform.Field("dateFrom"), platform.Field("dateTo"))
	case *d.Redecoding:
		return errRedecoding
	}
	to, err := s.loadInside(name)
	if err != nil {
		return err
	}
	p := progress{Redecoded: api.Redecoded{Redecode: r, Started: time.Now().UTC()}, Revision: to.revision}
	p.Next = p.prefix(s.tenant)
	for shard := range ids.Shard(s.o.Env.Shards) {
		if r.Device == "" || shard == s.o.Env.Shards.OfObject(device) {
			_, err = startRedecode.Call(context.WithoutCancel(ctx), s, redecodeArgs{queueArgs{In: shard, Decoder: name}, p})
			if err != nil {
				return err
			}
		}
	}
	return nil
}

type redecodeArgs struct {
	queueArgs
	Progress progress `json:"progress"`
}

var startRedecode = owner.NewVoid("startRedecode", owner.Again, (*Service).startRedecode)

// startRedecode stores the initial progress of a re-decoding request in one shard, and wakes the
// background job. Repeating the same request has no effect. It returns errRedecoding if another request
// is still in progress.
func (s *Service) startRedecode(ctx context.Context, at owner.Here, a *redecodeArgs) error {
	s.starting.Lock()
	defer s.starting.Unlock()
	defer s.redecoder.Wake(a.In)
	switch old, err := s.readProgress(a.In, a.Decoder); {
	case err != nil, old != nil && old.Started.Equal(a.Progress.Started):
		return err
	case old != nil && old.Next != nil:
		return errRedecoding
	}
	return s.saveProgress(ctx, at, a.Decoder, &a.Progress)
}

// splitKey parses a key of wire.ClassPayload and returns its tenant. If the key belongs to a
// re-decoding progress record, isProgress is true and name is the decoder's name.
func splitKey(key []byte) (tenant, name string, isProgress bool) {
	first, _, _ := bytes.Cut(key, []byte{0})
	rest, isProgress := bytes.CutPrefix(key, decoder.ProgressKey(string(first), ""))
	return string(first), string(rest), isProgress
}

// resumeRedecoding starts a decoding goroutine (a lane) for each unfinished re-decoding request in a
// shard, and returns the time at which to check again.
func (s *Service) resumeRedecoding(ctx context.Context, at owner.Here) (next time.Time, err error) {
	pause := expireEvery
	err = s.eachRecord(ctx, at.Shard(), wire.ClassPayload, nil, nil, func(key, record []byte) ([]byte, error) {
		tenant, name, isProgress := splitKey(key)
		if !isProgress {
			return wire.PrefixEnd(decoding.TenantPrefix(tenant)), nil
		}
		var p progress
		err := json.Unmarshal(record, &p)
		if s := s.In(tenant); p.Next != nil {
			pause = time.Second
			s.startLane(ctx, lane{s.queueOf(name), at.Shard(), true}, func() error { return s.redecode(ctx, at, name) })
		}
		return nil, err
	})
	return time.Now().Add(pause), err
}

// redecode decodes a shard's stored payloads again with the named decoder, continuing from the saved
// progress. Progress is saved only about once per second, which is safe because decoding a payload
// twice does not duplicate its results.
func (s *Service) redecode(ctx context.Context, at owner.Here, name string) error {
	p, err := s.readProgress(at.Shard(), name)
	if err != nil || p == nil || p.Next == nil {
		return err
	}
	if to, err := s.loadInside(name); (err != nil || to.revision < p.Revision) && time.Since(p.Started) < abandonAfter {
		return nil // this node may not have received the corrected script yet
	}
	saved := time.Now()
	err = s.eachRecord(ctx, at.Shard(), wire.ClassPayload, p.prefix(s.tenant), p.Next, func(key, record []byte) ([]byte, error) {
		k, err := decoder.ParseKept(key, record)
		p.Next = key
		if err == nil && time.Since(saved) > time.Second {
			saved, err = time.Now(), s.saveProgress(ctx, at, name, p)
		}
		switch {
		case err != nil, k.Decoder != name:
			return wire.PrefixEnd(k.Prefix()), err
		case k.At.Before(p.From), !p.To.IsZero() && !k.At.Before(p.To):
			return nil, nil
		}
		return nil, s.replaceResults(ctx, at, &k, p)
	})
	if errors.Is(err, errNotInside) {
		p.Failed++
		p.Failure = sentence(err.Error())
	} else if err != nil {
		return err
	}
	p.Next = nil
	return s.saveProgress(ctx, at, name, p)
}

// New payloads take priority over re-decoding. Before each stored payload, replaceResults waits for the
// new payloads to finish, checking up to maxYields times at intervals of yieldPause. After that it
// proceeds anyway.
const yieldPause, maxYields = 10 * time.Millisecond, 100

// replaceResults decodes one stored payload again, asks the device's endpoint to replace the earlier
// results, and counts the success or failure in p.
func (s *Service) replaceResults(ctx context.Context, at owner.Here, k *decoder.Kept, p *progress) error {
	for i := 0; i < maxYields && s.lanes.isRunning(lane{Queue: s.queueOf(k.Decoder), shard: at.Shard()}); i++ {
		timing.Sleep(ctx, yieldPause)
	}
	to, err := s.loadInside(k.Decoder)
	if err != nil {
		return err
	}
	o, err := s.decodeInside(ctx, to.inside, k.Payload, k.Bytes, k.Decoder+"/again")
	if o.result == nil {
		p.Failed++
		p.Failure = o.Failure
		return err
	}
	p.Replaced++
	return deliver(ctx, at, k.Device, func(reply func(error)) endpoint.Event {
		return &endpoint.DecodedAgain{Key: k.Key(), Result: o.result, Reply: reply}
	})
}
