package firmware

import (
	"crypto/subtle"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// State reads what is committed. Keys are without class and shard.
type State interface {
	Get(shard ids.Shard, class wire.Class, key, dst []byte) (value []byte, found bool, err error)
	Scan(shard ids.Shard, class wire.Class, from, to []byte, reverse bool, f func(key, value []byte) bool) error
}

// Load reads the job of an endpoint, nil where it has none.
func Load(s State, shards ids.Shards, e ids.Endpoint) (*Job, error) {
	raw, found, err := s.Get(shards.Of(e), wire.ClassFirmware, wire.EndpointKey(e), nil)
	if err != nil || !found {
		return nil, err
	}
	return Parse(raw)
}

// Each visits the jobs of a shard until f returns false.
func Each(s State, shard ids.Shard, f func(ids.Endpoint, *Job) bool) error {
	return scan(s, shard, nil, f)
}

func scan(s State, shard ids.Shard, prefix []byte, f func(ids.Endpoint, *Job) bool) error {
	var malformed error
	err := s.Scan(shard, wire.ClassFirmware, prefix, wire.PrefixEnd(prefix), false, func(_, value []byte) bool {
		var j *Job
		j, malformed = Parse(value)
		return malformed == nil && f(j.Endpoint, j)
	})
	return errors.Join(err, malformed)
}

// Download is what a token gives.
type Download struct {
	Holder
	Image Image
}

// FindDownload follows a token to its job. It finds nothing once that has ended.
func FindDownload(s State, shards ids.Shards, t Token) (d Download, found bool, err error) {
	err = scan(s, shards.OfHandle(t.Handle()), t[:4], func(_ ids.Endpoint, j *Job) bool {
		if found = j.Grants(t); found {
			d = Download{j.Holder, j.Image}
		}
		return !found
	})
	return d, found, err
}

// Grants reports that a token is good for the job's image.
func (j *Job) Grants(t Token) bool {
	return subtle.ConstantTimeCompare(t[:], j.Token[:]) == 1 && j.NeedsImage() && !j.Image.IsZero()
}
