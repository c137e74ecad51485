package updates

import (
	"cmp"
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/firmware"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/listing"
	"dormouse/node/service/binaries"
	"dormouse/node/service/campaigns"
	"dormouse/node/service/groups"
	"dormouse/node/service/inventory"
)

var _ api.Packages = (*Service)(nil)

// Limits on the size of one response. A larger result is marked as truncated; the remaining items can
// be listed through the inventory API.
const (
	maxPackages = 500
	maxVersions = 500 // per package
)

// FirmwarePackages implements api.Packages. It returns the tenant's firmware packages, sorted by
// name. If deviceType is not empty, packages for other device types are omitted.
func (s *Service) FirmwarePackages(ctx context.Context, deviceType string) (all api.FirmwarePackages, err error) {
	return s.readRepository(ctx, firmwareRepository, deviceType)
}

// readRepository returns up to maxPackages of the tenant's packages in the repository r, sorted by
// name. If deviceType is not empty, packages for other device types are omitted.
func (s *Service) readRepository(ctx context.Context, r repository, deviceType string) (all api.FirmwarePackages, err error) {
	list, err := s.inventory().ObjectsOfType(ctx, r.packageType, maxPackages)
	if err != nil {
		return all, err
	}
	all = api.FirmwarePackages{Packages: []api.FirmwarePackage{}, Truncated: list.Cursor != ""}
	packages := slices.DeleteFunc(list.Items, func(m platform.ManagedObject) bool {
		return deviceType != "" && !fitsType(memberText(&m, "c8y_Filter", "type"), deviceType)
	})
	versions, err := referencedVersions(ctx, s.read(), packages, r.packageType)
	if err != nil {
		return all, err
	}
	for i := range packages {
		m := &packages[i]
		if len(m.References[platform.ChildAdditions]) < groups.MaxShown { // the references are complete
			all.Packages = append(all.Packages, newPackage(m, versions[m.ID]))
			continue
		}
		p, err := s.readPackage(ctx, m)
		if errors.Is(err, api.ErrNotFound) {
			continue // deleted meanwhile
		}
		if err != nil {
			return all, err
		}
		all.Packages = append(all.Packages, p)
	}
	slices.SortStableFunc(all.Packages, func(a, b api.FirmwarePackage) int {
		return cmp.Compare(strings.ToLower(a.Name), strings.ToLower(b.Name))
	})
	return all, nil
}

// referencedVersions reads the versions that the references of packages name, and returns them by package.
func referencedVersions(ctx context.Context, v inventory.Reader, packages []platform.ManagedObject, packageType string) (map[ids.Object][]api.FirmwareVersion, error) {
	var links []groups.Link
	for i := range packages {
		for _, child := range packages[i].References[platform.ChildAdditions] {
			links = append(links, groups.Link{Object: child.ID, Relation: platform.AdditionParents, Other: packages[i].ID})
		}
	}
	found, err := listing.Map(ctx, v.State, links, func(l groups.Link) ([]api.FirmwareVersion, error) {
		if stamp, err := v.Graph().Stamp(l); err != nil || stamp == 0 { // the child's side of a relation is authoritative
			return nil, err
		}
		child, _, err := v.Object(l.Object)
		return versionsAmong(packageType, child), err
	})
	versions := map[ids.Object][]api.FirmwareVersion{}
	for i := range found {
		versions[links[i].Other] = append(versions[links[i].Other], found[i]...)
	}
	return versions, err
}

// FirmwarePackage implements api.Packages. It returns one firmware package, including each
// version's file details and the number of updates that use the version.
func (s *Service) FirmwarePackage(ctx context.Context, id ids.Object) (p api.FirmwarePackage, err error) {
	return s.describePackage(ctx, firmwareRepository, id)
}

// describePackage returns one package of the repository r, including each version's file details and
// the number of updates that use the version. It returns api.ErrNotFound if there is no such
// package.
func (s *Service) describePackage(ctx context.Context, r repository, id ids.Object) (p api.FirmwarePackage, err error) {
	v := s.read()
	m, found, err := v.Object(id)
	if err == nil && (!found || m.Type != r.packageType) {
		err = api.Refuse(api.ErrNotFound, "There is no %s package with ID %s.", r.noun, id)
	}
	if err != nil {
		return p, err
	}
	if p, err = s.readPackage(ctx, &m); err != nil {
		return p, err
	}
	updates, err := countUpdates(ctx, v, p.Versions)
	if err != nil {
		return p, err
	}
	p.Versions, err = listing.Map(ctx, v.State, p.Versions, func(version api.FirmwareVersion) (_ api.FirmwareVersion, err error) {
		version.Updates = updates[canonicalURL(version.URL)]
		version.File, err = describeFile(v, version.URL)
		return version, err
	})
	return p, err
}

// readPackage returns the package m with its versions, newest first. Versions are normally child
// objects, but older API clients store a version in the package's own object.
func (s *Service) readPackage(ctx context.Context, m *platform.ManagedObject) (api.FirmwarePackage, error) {
	children, err := s.inventory().Related(ctx, m.ID, platform.ChildAdditions, api.Page{Size: maxVersions})
	p := newPackage(m, versionsAmong(m.Type, children.Items...))
	p.Truncated = children.Cursor != ""
	return p, err
}

// versionsAmong returns those children of a package that are its versions.
func versionsAmong(packageType string, children ...platform.ManagedObject) (versions []api.FirmwareVersion) {
	for i := range children {
		if child := &children[i]; child.Type == packageType+"Binary" {
			versions = append(versions, toFirmwareVersion(child))
		}
	}
	return versions
}

// newPackage returns the package m with the given versions and the one in its own object, newest first.
func newPackage(m *platform.ManagedObject, versions []api.FirmwareVersion) api.FirmwarePackage {
	p := api.FirmwarePackage{
		ID: m.ID.String(), Name: m.Name, Description: memberText(m, "description"), DeviceType: memberText(m, "c8y_Filter", "type"),
		Versions: []api.FirmwareVersion{},
	}
	if address := memberText(m, "url"); address != "" {
		p.Versions = append(p.Versions, api.FirmwareVersion{ID: p.ID, Version: memberText(m, "version"), URL: address, Created: m.Created})
	}
	p.Versions = append(p.Versions, versions...)
	slices.SortStableFunc(p.Versions, func(a, b api.FirmwareVersion) int { return b.Created.Compare(a.Created) })
	return p
}

func toFirmwareVersion(m *platform.ManagedObject) api.FirmwareVersion {
	fragment := platform.PackageType // a version's fragment is named after the type of its package
	if m.Type == platform.SoftwareVersionType {
		fragment = platform.SoftwarePackageType
	}
	return api.FirmwareVersion{
		ID: m.ID.String(), Version: memberText(m, fragment, "version"), URL: memberText(m, fragment, "url"),
		Dependency: memberText(m, "c8y_Patch", "dependency"), Created: m.Created,
		VersionResource: memberText(m, "c8y_Firmware", "versionResource"),
	}
}

// memberText returns the string or number at a path inside a fragment, as text. It returns "" for
// any other value, because clients may store any JSON there.
func memberText(m *platform.ManagedObject, fragment string, members ...string) string {
	raw := m.Fragments.Get(fragment)
	for _, name := range members {
		inner, _ := platform.ParseFragments(raw)
		raw = inner.Get(name)
	}
	var text string
	if json.Unmarshal(raw, &text) != nil {
		_ = json.Unmarshal(raw, (*json.Number)(&text))
	}
	return text
}

// describeFile returns the size and digest of the uploaded file at a URL, or marks it as missing.
// It returns nil for an external URL.
func describeFile(v inventory.Reader, address string) (*api.FirmwareFile, error) {
	o, isFile := platform.BinaryOfURL(address)
	if !isFile {
		return nil, nil
	}
	shard := v.Env.Shards.OfObject(o)
	b, found, err := binaries.Open(v.State, nil, shard, o)
	if err != nil || !found || !v.Sees(b.Tenant) {
		return &api.FirmwareFile{ID: o.String(), Missing: true}, err
	}
	file := &api.FirmwareFile{ID: o.String(), Size: b.Length}
	image, _, err := binaries.FindImage(v.State, shard, o, b.Upload)
	file.SHA256 = hex.EncodeToString(image.SHA256)
	return file, err
}

// canonicalURL normalizes the different URLs that refer to the same uploaded file to one form. It
// returns any other URL unchanged.
func canonicalURL(address string) string {
	if o, isFile := platform.BinaryOfURL(address); isFile {
		return platform.BinaryAddress(o)
	}
	return changelog.BlankURLs(address) // a stored firmware job has the URL only in this form
}

// countUpdates counts how many of the tenant's firmware updates use each of the given package versions. It
// includes running updates and those that a bulk operation has planned. The result is keyed by each version's
// URL, normalized with [canonicalURL].
func countUpdates(ctx context.Context, v inventory.Reader, versions []api.FirmwareVersion) (map[string]int64, error) {
	if len(versions) == 0 {
		return nil, nil
	}
	counts := map[string]int64{}
	for _, version := range versions {
		counts[canonicalURL(version.URL)] = 0
	}
	return counts, listing.ReadAll(ctx, v.State, listing.ShardRange(0, ids.Shard(v.Env.Shards)), func(shard ids.Shard) error {
		err := firmware.Each(v.State, shard, func(_ ids.Endpoint, job *firmware.Job) bool {
			for _, p := range job.Packages() {
				source := canonicalURL(p.URL)
				if _, wanted := counts[source]; wanted && v.Sees(job.Tenant) {
					counts[source]++
				}
			}
			return ctx.Err() == nil
		})
		rolloutsErr := campaigns.EachRollout(&v.Env.Base, v.State, shard, time.Now(), func(r campaigns.Rollout) {
			source := canonicalURL(r.Package.URL)
			if _, wanted := counts[source]; wanted && v.Sees(r.Tenant) {
				counts[source] += r.Planned
			}
		})
		return errors.Join(err, rolloutsErr, ctx.Err())
	})
}
