package updates

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/inventory"
)

// UpdatesUsing implements api.Packages.
func (s *Service) UpdatesUsing(ctx context.Context, id ids.Object) (open api.OpenUpdates, err error) {
	versions, err := s.versionsIn(ctx, id)
	if err != nil || len(versions) == 0 {
		return open, err
	}
	// Several versions can share one file, so the URL alone identifies only a file.
	isWanted := func(version, url string) bool {
		return slices.ContainsFunc(versions, func(v api.FirmwareVersion) bool {
			isSameVersion := v.Version == "" || platform.PlainVersion(v.Version) == platform.PlainVersion(version)
			return isSameVersion && canonicalURL(v.URL) == canonicalURL(url)
		})
	}
	v := s.read()
	var mu sync.Mutex // guards open
	err = listing.ReadAll(ctx, v.State, listing.ShardRange(0, ids.Shard(v.Env.Shards)), func(shard ids.Shard) error {
		found, err := updatesInShard(v, shard, isWanted)
		mu.Lock()
		defer mu.Unlock()
		open.Jobs = append(open.Jobs, found.Jobs...)
		open.Operations = append(open.Operations, found.Operations...)
		return err
	})
	slices.Sort(open.Jobs)
	slices.Sort(open.Operations)
	return api.OpenUpdates{Jobs: slices.Compact(open.Jobs), Operations: slices.Compact(open.Operations)}, err
}

// versionsIn returns the versions of a package, or a single version. A file counts as a version without a number.
func (s *Service) versionsIn(ctx context.Context, id ids.Object) ([]api.FirmwareVersion, error) {
	m, found, err := s.read().Object(id)
	switch {
	case err != nil || !found:
	case m.Has(platform.IsBinary):
		return []api.FirmwareVersion{{URL: platform.BinaryAddress(id)}}, nil
	case m.Type == platform.VersionType, m.Type == platform.SoftwareVersionType:
		return []api.FirmwareVersion{toFirmwareVersion(&m)}, nil
	case m.Type == platform.PackageType, m.Type == platform.SoftwarePackageType:
		p, err := s.readPackage(ctx, &m)
		return p.Versions, err
	}
	return nil, err
}

// updatesInShard returns the tenant's stoppable updates in a shard that install a wanted package.
func updatesInShard(v inventory.Reader, shard ids.Shard, isWanted func(version, url string) bool) (open api.OpenUpdates, err error) {
	var running []ids.Operation
	updatesErr := firmware.Each(v.State, shard, func(_ ids.Endpoint, job *firmware.Job) bool {
		installsIt := slices.ContainsFunc(job.Packages(), func(p firmware.Package) bool { return isWanted(p.Version, p.URL) })
		if installsIt && job.Operation != 0 && job.Cancellable() && v.Sees(job.Tenant) {
			running = append(running, job.Operation)
		}
		return true
	})
	jobsErr := campaigns.EachRollout(&v.Env.Base, v.State, shard, time.Now(), func(r campaigns.Rollout) {
		if r.IsActive && v.Sees(r.Tenant) && isWanted(r.Package.Version, r.Package.URL) {
			open.Jobs = append(open.Jobs, r.Job)
		}
	})
	for _, id := range running {
		record, found, err := v.Get(id.Shard(), wire.ClassOperation, wire.OperationKey(id))
		if err != nil {
			return open, err
		}
		if !found {
			continue
		}
		op, err := operations.Parse(record)
		if err != nil {
			return open, err
		}
		fragments, _ := platform.ParseFragments([]byte(op.Extra)) // an empty string yields no fragments
		if fragments.Get("bulkOperationId") == nil {
			open.Operations = append(open.Operations, id)
		}
	}
	return open, errors.Join(updatesErr, jobsErr)
}

// ReviewInstallation implements api.Packages.
func (s *Service) ReviewInstallation(prototype []byte) ([]platform.Effect, error) {
	// An invalid prototype installs nothing, and the creation of its operations reports the error.
	n, _ := platform.ParsePrototype(prototype)
	n, _ = n.ForLwM2M()
	lines, _ := command.Parse(n.Text)
	for _, line := range lines {
		for _, p := range line.Packages() {
			file, err := describeFile(s.read(), p.URL)
			if err != nil {
				return nil, err
			}
			if file != nil && file.Missing {
				message := fmt.Sprintf("Devices would install %s %s, although its file has been deleted from the repository.", p.Name, p.Version)
				return []platform.Effect{{Code: "install-deleted-package", Message: message}}, nil
			}
		}
	}
	return nil, nil
}
