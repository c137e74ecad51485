package fleet

import (
	"context"
	"slices"
	"strings"

	"dormouse/actors/replacement"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/coverage"
)

// CountResolved counts the devices that match a search whose groups the caller has resolved, possibly in a planned tree.
func (f *Fleet) CountResolved(ctx context.Context, s search.Search, groups search.Groups) (api.FoundCount, error) {
	all, gaps, err := f.searchCluster(ctx, s, searchRequest{Limit: 1, NamesOnly: true, Groups: groups})
	return api.FoundCount{Total: all.Total, Exact: gaps.None()}, err
}

// DescribeDevice reads what stored items can select a device by. If withoutInherited is true, it leaves out what the device
// has received from the device that it replaces.
func (f *Fleet) DescribeDevice(id ids.Object, withoutInherited bool) (coverage.Device, error) {
	v := f.request()
	device, err := v.requireDevice(id)
	if err != nil {
		return coverage.Device{}, err
	}
	groups, err := v.graph().Related(id, platform.AssetParents)
	if err != nil {
		return coverage.Device{}, err
	}
	fragments, _ := platform.ParseFragments([]byte(device.Record.Settings.Fragments)) // an empty string yields no fragments
	t := device.Record.Replacement().Previous
	if withoutInherited {
		t.Line = nil
		fragments = fragments.Merge(t.Revert(replacement.DetailsOf(fragments, t.Given)))
		groups = slices.DeleteFunc(groups, func(group ids.Object) bool { return slices.Contains(t.Groups, group) })
	}
	return describe(&device, fragments, groups, &t), nil
}

// Exchanges returns the replacements in which a device takes part. Other managed objects have none.
func (f *Fleet) Exchanges(id ids.Object) (all []coverage.Exchange, err error) {
	v := f.request()
	device, found, err := v.records(id.Endpoint())
	if err != nil || !found {
		return nil, err
	}
	nameOf := func(r *records) string {
		if r == nil {
			return ""
		}
		return strings.Clone(r.Record.Name)
	}
	record := device.Record.Replacement()
	for isNew, link := range map[bool]replacement.Link{true: record.Previous.Link, false: record.Next.Link} {
		p, err := v.pairOf(&device, isNew)
		if err != nil {
			return nil, err
		}
		if p.at != 0 {
			all = append(all, coverage.Exchange{
				Endpoint: nameOf(&device), Other: link.Device, Old: nameOf(p.old), Successor: nameOf(p.successor), At: link.Time(),
			})
		}
	}
	return all, nil
}

// describe returns a device as it is with the given fragments, groups and takeover.
func describe(device *records, fragments platform.Fragments, groups []ids.Object, t *replacement.Takeover) coverage.Device {
	d := coverage.Device{Replaces: t.Link, Fragments: fragments.Append(nil)}
	d.Device = search.DescribeDevice([]byte(device.Record.Name), d.Fragments)
	d.Groups = groups
	d.ID = device.ID.Object()
	d.Predecessors = t.Line
	return d
}

// EndDeviceIDs returns the devices behind a gateway. Any other object has none.
func (f *Fleet) EndDeviceIDs(gateway ids.Object) (all []ids.Object, err error) {
	list, err := f.request().endDevicesOf(gateway)
	for _, entry := range list {
		all = append(all, entry.ID.Object())
	}
	return all, err
}

// TenantOfDevice returns the name of the tenant that a device belongs to, which need not be that of f.
func (f *Fleet) TenantOfDevice(id ids.Object) (string, error) {
	device, err := f.everybody().request().requireDevice(id)
	if err != nil {
		return "", err
	}
	return access.Named(device.Record.Tenant), nil
}
