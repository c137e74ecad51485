package fleet

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"dormouse/actors/command"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/campaigns"
)

// UpdatesUsing implements api.Packages.
func (f *Fleet) UpdatesUsing(ctx context.Context, id ids.Object) (open api.OpenUpdates, err error) {
	versions, err := f.versionsIn(ctx, id)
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
	v := f.request()
	var mu sync.Mutex // guards open
	err = listing.ReadAll(ctx, v.state, listing.ShardRange(0, ids.Shard(v.env.Shards)), func(shard ids.Shard) error {
		found, err := v.updatesInShard(shard, isWanted)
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
func (f *Fleet) versionsIn(ctx context.Context, id ids.Object) ([]api.FirmwareVersion, error) {
	m, found, err := f.request().other(id)
	switch {
	case err != nil || !found:
	case m.Has(platform.IsBinary):
		return []api.FirmwareVersion{{URL: platform.BinaryAddress(id)}}, nil
	case m.Type == platform.VersionType, m.Type == platform.SoftwareVersionType:
		return []api.FirmwareVersion{toFirmwareVersion(&m)}, nil
	case m.Type == platform.PackageType, m.Type == platform.SoftwarePackageType:
		p, err := f.readPackage(ctx, &m)
		return p.Versions, err
	}
	return nil, err
}

// updatesInShard returns the tenant's stoppable updates in a shard that install a wanted package.
func (v view) updatesInShard(shard ids.Shard, isWanted func(version, url string) bool) (open api.OpenUpdates, err error) {
	var running []ids.Operation
	updatesErr := firmware.Each(v.state, shard, func(_ ids.Endpoint, job *firmware.Job) bool {
		installsIt := slices.ContainsFunc(job.Packages(), func(p firmware.Package) bool { return isWanted(p.Version, p.URL) })
		if installsIt && job.Operation != 0 && job.Cancellable() && v.whose.has(job.Tenant) {
			running = append(running, job.Operation)
		}
		return true
	})
	jobsErr := campaigns.EachRollout(&v.env.Base, v.state, shard, time.Now(), func(r campaigns.Rollout) {
		if r.IsActive && v.whose.has(r.Tenant) && isWanted(r.Package.Version, r.Package.URL) {
			open.Jobs = append(open.Jobs, r.Job)
		}
	})
	for _, id := range running {
		op, err := v.anybodys(id)
		if errors.Is(err, api.ErrNotFound) {
			continue
		}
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

// confirmDeletedFiles requires a confirmation if a command installs a file that has been deleted from the repository. The
// server retains such an image, so a retry or a draft could otherwise install a release that has been withdrawn.
func (f *Fleet) confirmDeletedFiles(ctx context.Context, lines []command.Line) error {
	for _, line := range lines {
		for _, p := range line.Packages() {
			file, err := f.request().describeFile(p.URL)
			if err != nil {
				return err
			}
			if file != nil && file.Missing {
				message := fmt.Sprintf("Devices would install %s %s, although its file has been deleted from the repository.", p.Name, p.Version)
				return api.RequireConfirmation(ctx, platform.Effect{Code: "install-deleted-package", Message: message})
			}
		}
	}
	return nil
}
