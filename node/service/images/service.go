package images

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"log/slog"
	"net/http"

	"golang.org/x/sync/singleflight"

	"dormouse/actors/firmware"
	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/binaries"
	"dormouse/node/service/updates"
)

// Options configures a Service. All fields except Targets are required.
type Options struct {
	Door   *owner.Door
	State  wire.Reader // reads any shard, whichever node leads it
	Holds  *updates.Service
	Logger *slog.Logger
	// Targets lists the networks from which packages may be fetched, in addition to the public
	// Internet.
	Targets decoder.Targets
	// CacheDir is the directory of the disk cache. New empties the cache, which then holds at most
	// CacheSize bytes.
	CacheDir  string
	CacheSize int64
}

// Service resolves and reads firmware images on behalf of one tenant. It is safe for concurrent use.
type Service struct {
	tenant string
	*shared
}

type shared struct {
	runner *owner.Runner
	*Cache
	o       Options
	env     *nodeenv.Base
	client  *http.Client
	fetches *fetches

	probes     singleflight.Group // merges concurrent checks of the same URL
	probeSlots chan struct{}
}

// New creates the firmware image service. The caller must call Run, which performs the service's
// background work.
func New(o Options) *Service {
	s := &Service{shared: &shared{o: o, env: &o.Door.Env.Base, client: newClient(o.Targets), fetches: newFetches(), probeSlots: make(chan struct{}, maxProbes)}}
	s.Cache = newCache(newDisk(o.CacheDir, o.CacheSize, s.env.Full, o.Logger), s.readPart)
	s.runner = o.Door.NewMaintenance(owner.Task{Name: "firmware-image-sweep", Every: sweepEvery, Delay: sweepEvery}, s.sweepNow)
	return s
}

// In returns a view of the service for the given tenant. It implements owner.Service.
func (s *Service) In(tenant string) *Service { return &Service{tenant, s.shared} }

// Door returns the router that forwards calls to shard leaders, and the tenant for which the service
// acts. It implements owner.Service.
func (s *Service) Door() (*owner.Door, string) { return s.o.Door, s.tenant }

// Resolve returns the stored image for a firmware URL, and protects the image from deletion during the
// update. For an external URL that the request does not ask the node to fetch, it returns the zero Image. The
// method implements firmware.Images.
func (s *Service) Resolve(ctx context.Context, r firmware.ImageRequest) (firmware.Image, error) {
	var held binaries.Image
	var err error
	_, pin, pinned := platform.CutPin(r.URL)
	switch file, isFile := platform.BinaryOfURL(r.URL); {
	case pinned:
		held, err = s.o.Holds.In(r.Tenant).HoldPinned(ctx, file, pin.SHA256)
	case isFile:
		held, err = s.o.Holds.In(r.Tenant).HoldFile(ctx, file)
	case r.Fetch:
		held, err = s.In(r.Tenant).holdExternal(ctx, r)
	case r.Probe:
		return firmware.Image{}, explainRefusal(s.probe(ctx, r.URL))
	default:
		return firmware.Image{}, nil
	}
	switch {
	case err != nil:
		return firmware.Image{}, explainRefusal(err)
	case held.Length == 0:
		return firmware.Image{}, &firmware.ImageError{Reason: "The file of the package is empty."}
	}
	return firmware.Image{Size: held.Length, SHA256: [sha256.Size]byte(held.SHA256), Ref: refOf(held)}, nil
}

// explainRefusal prepares an error from resolving a firmware image for display in the update's status. If err
// carries a message for users, the result contains only that message. A permanent failure of that kind
// becomes a firmware.ImageError, so that the update does not retry. Other errors are returned unchanged.
func explainRefusal(err error) error {
	if !api.Refused(err) {
		return err
	}
	_, sentence := api.Judge(err)
	for _, lasting := range []error{api.ErrNotFound, api.ErrUnprocessable, api.ErrTooLarge, api.ErrLimit} {
		if errors.Is(err, lasting) {
			return &firmware.ImageError{Reason: sentence}
		}
	}
	return errors.New(sentence)
}

// refOf returns the firmware.Image.Ref of a stored image, which consists of the 8-byte object ID and
// the 8-byte upload ID.
func refOf(i binaries.Image) string { return string(binaries.UploadKey(i.Object, i.Upload)) }

func parseRef(ref string) (o ids.Object, u binaries.Upload, ok bool) {
	if len(ref) != 16 {
		return 0, 0, false
	}
	b := []byte(ref)
	return ids.Object(binary.BigEndian.Uint64(b)), binaries.Upload(binary.BigEndian.Uint64(b[8:])), true
}

// errGone is returned when the content of a firmware image is no longer stored in any shard.
var errGone = &firmware.ImageError{Reason: "The file of the package is no longer stored. Start the update again."}

// readPart reads one part of a firmware image from the leader of the image's shard. It returns errGone
// if the part is missing or has the wrong length.
func (s *Service) readPart(image firmware.Image, number int64) ([]byte, error) {
	o, u, ok := parseRef(image.Ref)
	if !ok {
		return nil, errGone
	}
	part, found, err := s.o.State.Get(s.env.Shards.OfObject(o), wire.ClassBytes, binaries.PartKey(o, u, uint32(number)), nil)
	if err != nil {
		return nil, fmt.Errorf("cannot read part %d of the firmware file %s: %w", number, o, err)
	}
	if !found || int64(len(part)) != min(binaries.PartSize, image.Size-number*binaries.PartSize) {
		return nil, errGone
	}
	return part, nil
}
