package connector

import (
	"bytes"
	"fmt"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/node/core/owner"
)

// resealAhead is how many pieces are collected before they are sealed again.
const resealAhead = 64

// Reseal seals the files of a shard again that were sealed under a key that is to go, and
// says how many pieces that were.
func (s *Service) Reseal(shard ids.Shard) (count int, err error) {
	for from := []byte(nil); ; {
		var old [][]byte
		err := s.o.Env.State.Scan(shard, wire.ClassPiece, from, nil, false, func(key, value []byte) bool {
			if isFilePiece(key) && !s.o.Env.Seal.Current(value) {
				old = append(old, bytes.Clone(key))
			}
			return len(old) < resealAhead
		})
		if err != nil || len(old) == 0 {
			return count, err
		}
		at, led := s.o.Door.Led(shard)
		if !led {
			return count, fmt.Errorf("cannot re-encrypt uploaded files: %w", endpoint.ErrElsewhere)
		}
		for _, key := range old {
			if err := s.resealPiece(at, key); err != nil {
				return count, fmt.Errorf("cannot re-encrypt a part of an uploaded file: %w", err)
			}
			count++
		}
		from = append(old[len(old)-1], 0)
	}
}

// isFilePiece says that a key is that of a sealed piece (connector.FileKey).
func isFilePiece(key []byte) bool { return len(key) == 13 && key[8] == 0 }

func (s *Service) resealPiece(at owner.Here, key []byte) error {
	return s.turn(at, func(_ time.Time, _ *endpoint.Shard, fx *endpoint.Effects) error {
		sealed, found, err := s.o.Env.State.Get(at.Shard(), wire.ClassPiece, key, nil)
		if err != nil || !found { // the job has ended meanwhile
			return err
		}
		place := nodeenv.SealPlace(wire.ClassPiece, key)
		text, err := s.o.Env.Seal.Open(nil, sealed, place)
		if err == nil {
			fx.Batch.Put(wire.ClassPiece, key, s.o.Env.Seal.Seal(nil, text, place))
		}
		return err
	})
}
