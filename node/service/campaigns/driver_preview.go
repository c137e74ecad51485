package campaigns

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/core/owner"
	"dormouse/node/service/campaigns/rollout"
)

var examineDevices = owner.New("examineCampaignDevices", owner.Again, (*driver).examineDevices)

const (
	// previewSample is the maximum number of devices that a preview examines.
	previewSample = 2000
	// maxNamedRivals is the maximum number of competing campaigns that a preview warns about.
	maxNamedRivals = 3
)

// Preview implements rollout.Service.
func (c Campaigns) Preview(ctx context.Context, p rollout.Plan, draft int64) (v rollout.Preview, err error) {
	course := &rollout.Course{}
	if draft != 0 {
		j, err := c.read(c.s.State, draft)
		if err != nil {
			return v, err
		}
		course = j.Campaign
	}
	prototype, err := c.prepare(ctx, nil, &p, course)
	if err != nil {
		return v, err
	}
	names := c.s.binder(ctx)
	course, err = names.withPlan(rollout.Course{Plan: course.Plan, Exclusions: course.Exclusions, Bindings: course.Bindings}, &p)
	if err == nil {
		course, err = names.savedAgain(course)
	}
	if err != nil {
		return v, err
	}
	all, err := c.s.ReadJobs(c.s.State)
	if err != nil {
		return v, err
	}
	sample := rollout.Sample{Now: time.Now(), Campaign: cmp.Or(draft, 1), URL: imageURL(prototype), Exclusions: course.Exclusions}
	if len(all) > 0 && draft == 0 {
		sample.Campaign = all[len(all)-1].ID + 1
	}
	sample.Bytes = c.imageSize(ctx, sample.URL)
	devices, total, err := c.sampleTargets(ctx, course)
	if err != nil {
		return v, err
	}
	if sample.Facts, err = c.examine(ctx, course, devices); err != nil {
		return v, err
	}
	sample.Total = total - int64(len(devices)-len(sample.Facts)) // subtract the devices that no longer exist
	v = p.Preview(&sample)
	versions, err := c.warnOfVersions(ctx, course.Plan.Targets.Filter)
	if err != nil {
		return v, err
	}
	v.Warnings = slices.Concat(v.Warnings, versions, c.warnOfRivals(p.Kind(), all))
	err = c.describeContent(&v, p.Profile, prototype)
	return v, err
}

// describeContent sets the Fingerprint of a campaign's preview and, if the campaign applies a profile, the
// preview's Settings. The fingerprint is a hash of what the devices would receive: the profile's values, or
// the operation template including the reference to the exact firmware package.
func (c Campaigns) describeContent(v *rollout.Preview, profile *rollout.Profile, prototype json.RawMessage) error {
	content := []byte(prototype)
	if profile != nil {
		r, err := c.s.o.Profiles.Values(c.s.Tenant, *profile)
		if err == nil {
			content, err = json.Marshal(r.Values)
		}
		if err != nil {
			return err
		}
		v.Settings = rollout.DescribeSettings(r.Values, c.s.Env.ModelOf(c.s.Tenant))
	}
	sum := sha256.Sum256(content)
	v.Fingerprint = fmt.Sprintf("%x", sum[:8])
	return nil
}

// imageURL returns the image URL in the prototype of a firmware update, or "" if the prototype is
// another kind of operation.
func imageURL(prototype json.RawMessage) string {
	if update := (&rollout.Plan{Prototype: prototype}).FirmwareUpdate(); update != nil {
		return update.URL
	}
	return ""
}

// imageSize returns the size in bytes of the stored file that url refers to. It returns 0 if url does
// not refer to a stored file or the file cannot be read.
func (c Campaigns) imageSize(ctx context.Context, url string) (size int64) {
	if id, isFile := platform.BinaryOfURL(url); isFile {
		if file, err := c.s.campaignFleet().Binary(ctx, id); err == nil {
			size, _ = file.Bytes.Seek(0, io.SeekEnd)
		}
	}
	return size
}

// sampleTargets returns a representative sample of at most previewSample devices from a selection, and
// the total number of selected devices.
func (c Campaigns) sampleTargets(ctx context.Context, course *rollout.Course) (sample []ids.Object, total int64, err error) {
	var all []ids.Object
	switch what := course.Plan.Selection(); {
	case what.Filter != "":
		return c.sampleFilter(ctx, course.Target())
	case what.Group != 0:
		all, err = c.linkedDevices(ctx, what.Group)
	default:
		all, err = c.lookUp(ctx, course, ctx.Err)
	}
	for i := range min(len(all), previewSample) {
		sample = append(sample, all[i*max(len(all), previewSample)/previewSample])
	}
	return sample, int64(len(all)), err
}

// linkedDevices returns the sorted IDs of the devices in a group and its subgroups. It follows the groups'
// child links, which avoids reading the LwM2M devices themselves, except for query-based (smart) groups.
// While a link is being changed, the result may differ from that of lookUp, which does read the devices.
func (c Campaigns) linkedDevices(ctx context.Context, group ids.Object) (all []ids.Object, err error) {
	s := c.s.NewSelector(platform.MaxPageSize, collectInto(&all, ctx.Err))
	visited := map[ids.Object]bool{}
	top, err := s.ReadGroup(ctx, group)
	if err != nil {
		return nil, err
	}
	for waiting := []platform.ManagedObject{top}; len(waiting) > 0; waiting = waiting[1:] {
		switch m := &waiting[0]; {
		case visited[m.ID], m.ID == c.s.Env.Key.Connector(c.s.Tenant):
		case m.ID != group && m.Has("c8y_IsDevice"):
			all = append(all, m.ID)
		case IsSmartGroup(m):
			err = s.Members(ctx, m, visited)
		case IsGroup(m):
			devices, others, failure := c.s.campaignFleet().GroupMembers(ctx, m.ID)
			visited[m.ID] = true
			all = append(all, devices...)
			waiting = append(waiting, others...)
			err = failure
		}
		if err != nil {
			break
		}
	}
	slices.Sort(all)
	return slices.Compact(all), err
}

// sampleFilter returns the first previewSample devices that match a search filter, in order of ID, and
// the total number of matches. IDs are hashes, so this sample is unbiased.
func (c Campaigns) sampleFilter(ctx context.Context, filter search.Selection) (sample []ids.Object, total int64, err error) {
	found, err := FindWithoutGaps(ctx, c.s.Fleet().Find, searchByID(filter), api.Page{Size: previewSample})
	if err != nil {
		return nil, 0, err
	}
	sample, err = IDsOf(found.Devices)
	if found.Cursor == "" {
		return sample, int64(len(sample)), err
	}
	return sample, found.Count.Total, err
}

type examineArgs struct {
	Address
	Devices  []ids.Object     `json:"devices"`
	Requires string           `json:"requires,omitempty"`
	Waves    []rollout.Wave   `json:"waves,omitempty"`
	Profile  *rollout.Profile `json:"profile,omitempty"`

	Exclusions []string `json:"exclusions,omitempty"`
	rollout.Bindings

	Filter         string `json:"filter,omitempty"` // of the targets
	IncludeUnknown bool   `json:"includeUnknown,omitempty"`
}

// examine returns the facts of the devices, including which of the plan's filters each device matches.
// The leader of each shard evaluates its own devices.
func (c Campaigns) examine(ctx context.Context, course *rollout.Course, devices []ids.Object) ([]rollout.Facts, error) {
	p, byShard := &course.Plan, c.s.DevicesByShard(devices)
	facts, err := CallEach(ctx, c.s, examineDevices, slices.Sorted(maps.Keys(byShard)), func(shard ids.Shard) examineArgs {
		return examineArgs{AddressTo(shard, 0), byShard[shard], p.Requires, p.Waves, p.Profile, course.Exclusions, course.Bindings, p.Targets.Filter, p.IncludeUnknown}
	})
	return slices.Concat(facts...), err
}

func (s *driver) examineDevices(ctx context.Context, at owner.Here, a *examineArgs) ([]rollout.Facts, error) {
	p := rollout.Plan{Requires: a.Requires, Waves: a.Waves, Profile: a.Profile, Targets: rollout.Targets{Filter: a.Filter}, IncludeUnknown: a.IncludeUnknown}
	return s.factsForPlan(ctx, at, &rollout.Course{Plan: p, Exclusions: a.Exclusions, Bindings: a.Bindings}, a.Devices)
}

// factsForPlan returns the properties of some devices in one shard, including which of the campaign's filters
// each device matches. If the campaign applies a settings profile, it also records the first object instance
// that the profile needs and the device lacks. That check is skipped for a report-only profile, which writes
// nothing and therefore suits every device.
func (s *driver) factsForPlan(ctx context.Context, at owner.Here, c *rollout.Course, devices []ids.Object) ([]rollout.Facts, error) {
	p := &c.Plan
	facts, err := s.campaignFleet().CampaignFacts(ctx, at, devices, c.Searches(s.Env.FormatLevel()))
	if err != nil || len(facts) == 0 || p.Profile == nil || p.Profile.Keep == rollout.KeepReported {
		return facts, err
	}
	r, err := s.o.Profiles.Values(s.Tenant, *p.Profile)
	if err != nil {
		return facts, err
	}
	for i := range facts {
		if facts[i].LwM2M {
			facts[i].Lacks, err = s.missingInstance(at, facts[i].ID, &r)
		}
		if err != nil {
			return facts, err
		}
	}
	return facts, nil
}

// missingInstance returns the path of the first object instance that the profile revision needs but the
// device has not registered. It returns "" if no instance is missing or the device has no registration.
func (s *driver) missingInstance(at owner.Here, device ids.Object, r *desired.Revision) (string, error) {
	record, found, err := s.Env.State.Get(at.Shard(), wire.ClassRegistration, wire.EndpointKey(device.Endpoint()), nil)
	if err != nil || !found {
		return "", err
	}
	registration, err := endpoint.ParseRegistration(record)
	if err != nil {
		return "", err
	}
	k := desired.New(time.Time{}, r, false)
	k.List(time.Time{}, registration.Objects.Objects)
	for _, setting := range k.Settings {
		if setting.Status == desired.Missing {
			return setting.Path().Parent().String(), nil
		}
	}
	return "", nil
}

// warnOfRivals returns warnings for the preview of a new campaign of the given kind. Each warning names a
// campaign in progress that could lose devices to the new campaign. Only the newest such campaigns are named.
func (c Campaigns) warnOfRivals(kind campaign.Kind, all []*Job) (warnings []string) {
	for _, j := range slices.Backward(all) {
		other := j.Campaign
		underWay := other != nil && other.State != rollout.Draft && !other.IsOver()
		if underWay && kind != campaign.Command && other.Plan.Kind() == kind && len(warnings) < maxNamedRivals {
			warnings = append(warnings, fmt.Sprintf("The %s campaign %d, %q, is still in progress. A device that is in both campaigns follows the campaign that starts later.", kind, j.ID, c.show(j).Name))
		}
	}
	return warnings
}

// warnOfVersions returns a warning for each version comparison in the target filter that excludes
// devices whose firmware version is unknown or cannot be ordered reliably.
func (c Campaigns) warnOfVersions(ctx context.Context, filter string) (warnings []string, err error) {
	for comparison, leftOut := range rollout.UnclearVersions(filter) {
		if search.RequiredLevel(leftOut) > c.s.Env.FormatLevel() { // the preview must still work during an upgrade
			continue
		}
		devices, total, err := c.sampleFilter(ctx, search.Selection{Text: leftOut})
		if err != nil {
			return nil, err
		}
		facts, err := c.examine(ctx, &rollout.Course{}, devices)
		if err != nil {
			return nil, err
		}
		if len(facts) > 0 {
			warnings = append(warnings, rollout.WarnOfVersions(comparison, leftOut, facts, total))
		}
	}
	return warnings, nil
}
