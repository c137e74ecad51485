package images

import (
	"context"
	"errors"
	"io"
	"time"

	"dormouse/node/api"
)

const (
	// maxProbes is the maximum number of external package URLs that a node checks concurrently.
	maxProbes = 16
	// probeTime is the timeout for checking one external package URL.
	probeTime = 30 * time.Second
)

// errNoAccess marks an inconclusive check of a firmware package's URL: this node is not allowed or not able
// to request the URL. The package may still exist, because a device may have the network access, protocol
// support or credentials that the node lacks.
var errNoAccess = errors.New("the node has no access to the package")

// noAccess wraps an error so that it also matches errNoAccess.
type noAccess struct{ error }

func (e noAccess) Unwrap() []error { return []error{e.error, errNoAccess} }

// probe checks that an external URL serves a package, by reading the package's first byte. It uses GET
// rather than HEAD, because a signed URL is valid for only one method. Concurrent checks of the same
// URL share one request. probe returns nil if the node has no access to the URL, because the device may
// still have access.
func (s *Service) probe(ctx context.Context, address string) error {
	result := s.probes.DoChan(address, func() (any, error) {
		select {
		case s.probeSlots <- struct{}{}:
			defer func() { <-s.probeSlots }()
		case <-s.fetches.life.Done():
			return nil, api.ErrBusy
		}
		ctx, cancel := context.WithTimeout(s.fetches.life, probeTime)
		defer cancel()
		body, err := openPackage(ctx, s.client, address)
		if err != nil {
			return nil, err
		}
		defer body.Close()
		_, err = io.ReadFull(body, make([]byte, 1))
		return nil, err
	})
	select {
	case <-ctx.Done():
		return ctx.Err()
	case r := <-result:
		if errors.Is(r.Err, errNoAccess) {
			return nil
		}
		return r.Err
	}
}
