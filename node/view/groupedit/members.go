package groupedit

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

// FindEndpoints returns the IDs of the devices that have the given endpoint names, by name. It only saves requests: the
// caller must look up each name that is missing from the result, and thereby learns of any error.
func FindEndpoints(ctx context.Context, c *client.Client, names []string) map[string]string {
	found := map[string]string{}
	if len(names) < 2 {
		return found
	}
	for chunk := range slices.Chunk(names, platform.MaxPageSize) {
		var search platform.ExternalIDSearch
		for _, name := range chunk {
			search.IDs = append(search.IDs, platform.ExternalIDName{Type: platform.Serial, ID: name})
		}
		var response platform.ExternalIDList
		if err := c.Do(ctx, http.MethodPost, platform.IdentitySearchPath, search, &response); err != nil {
			break
		}
		for _, e := range response.IDs {
			found[e.ID] = e.Object.ID
		}
	}
	return found
}

// Membership describes how a device belongs to a group.
type Membership struct {
	Direct   bool   // the device is assigned to the group itself
	Subgroup string // the path of a subgroup to which the device is assigned, or ""
}

// ReadMemberships finds out how the devices with the given IDs belong to a group. The result is keyed by ID.
func (t Tree) ReadMemberships(ctx context.Context, c *client.Client, group string, devices []string) (map[string]Membership, error) {
	below := t.WithSubgroups(group)
	paths := map[string]string{}
	for _, row := range slices.Backward(t) { // the first path of a group is preferred
		paths[row.ID] = row.Path
	}
	memberships := map[string]Membership{}
	for chunk := range slices.Chunk(devices, platform.MaxReferences) {
		query := url.Values{"ids": {strings.Join(chunk, ",")}, "withChildren": {"false"}, "withGroups": {"true"}}
		for device, err := range client.List[platform.ManagedObjectJSON](ctx, c, platform.ObjectsPath, platform.ManagedObjects, query) {
			if err != nil {
				return nil, err
			}
			var m Membership
			for _, reference := range device.AssetParents.References {
				switch parent := reference.Object.ID; {
				case parent == group:
					m.Direct = true
				case below[parent] && (m.Subgroup == "" || paths[parent] < m.Subgroup):
					m.Subgroup = paths[parent]
				}
			}
			memberships[device.ID] = m
		}
	}
	return memberships, nil
}
