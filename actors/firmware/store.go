package firmware

import (
	"crypto/subtle"
	"errors"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// Load reads an endpoint's firmware job from the store. It returns nil if the endpoint has no job.
func Load(s wire.Reader, shards ids.Shards, e ids.Endpoint) (*Job, error) {
	raw, found, err := s.Get(shards.Of(e), wire.ClassFirmware, wire.EndpointKey(e), nil)
	if err != nil || !found {
		return nil, err
	}
	return Parse(raw)
}

// Each calls f for each firmware job stored in the shard, until f returns false.
func Each(s wire.Reader, shard ids.Shard, f func(ids.Endpoint, *Job) bool) error {
	return scan(s, shard, nil, f)
}

func scan(s wire.Reader, shard ids.Shard, prefix []byte, f func(ids.Endpoint, *Job) bool) error {
	var malformed error
	err := s.Scan(shard, wire.ClassFirmware, prefix, wire.PrefixEnd(prefix), false, func(_, value []byte) bool {
		var j *Job
		j, malformed = Parse(value)
		return malformed == nil && f(j.Endpoint, j)
	})
	return errors.Join(err, malformed)
}

// Download describes what a valid download token gives access to: the image, and the job that holds it.
type Download struct {
	Holder
	Image Image
}

// FindDownload looks up the job to which a download token belongs and returns its image. found is false
// if the token is unknown or the job does not need the image any more.
func FindDownload(s wire.Reader, shards ids.Shards, t Token) (d Download, found bool, err error) {
	err = scan(s, shards.OfHandle(t.Handle()), t[:4], func(_ ids.Endpoint, j *Job) bool {
		found = j.Grants(t)
		if found {
			d = Download{j.Holder, j.Image}
		}
		return !found
	})
	return d, found, err
}

// Grants reports whether token t currently permits downloading the job's image. The comparison takes
// constant time.
func (j *Job) Grants(t Token) bool {
	return subtle.ConstantTimeCompare(t[:], j.Token[:]) == 1 && j.NeedsImage() && !j.Image.IsZero()
}
