package groupedit

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/filter"
	"dormouse/node/client"
)

// Device identifies an LwM2M device.
type Device struct {
	ID       string `json:"id"`
	Endpoint string `json:"lwm2mEndpoint"`
}

// FindDevices returns the devices that the given texts name, by text. A text is an endpoint name or, if no device has
// that name, an ID. The function only saves requests: the caller must look up each text that is missing from the
// result, and thereby learns of any error.
func FindDevices(ctx context.Context, c *client.Client, texts []string) map[string]Device {
	found := map[string]Device{}
	if len(texts) < 2 {
		return found
	}
	for chunk := range slices.Chunk(texts, platform.MaxPageSize) {
		var search platform.ExternalIDSearch
		for _, name := range chunk {
			search.IDs = append(search.IDs, platform.ExternalIDName{Type: platform.Serial, ID: name})
		}
		var response platform.ExternalIDList
		if err := c.Do(ctx, http.MethodPost, platform.IdentitySearchPath, search, &response); err != nil {
			break // any of the remaining texts may be a name, so none of them can be taken for an ID
		}
		for _, e := range response.IDs {
			found[e.ID] = Device{ID: e.Object.ID, Endpoint: e.ID}
		}
		addByID(ctx, c, chunk, found)
	}
	return found
}

// addByID adds the devices whose IDs are among the texts that have not been found yet.
func addByID(ctx context.Context, c *client.Client, texts []string, found map[string]Device) {
	var wanted []string
	for _, text := range texts {
		_, isFound := found[text]
		id, err := ids.ParseObject(text)
		if !isFound && err == nil && id.String() == text {
			wanted = append(wanted, text)
		}
	}
	for chunk := range slices.Chunk(wanted, filter.MaxIDs) {
		query := url.Values{"ids": {strings.Join(chunk, ",")}, "pageSize": {strconv.Itoa(platform.MaxPageSize)}, "withChildren": {"false"}}
		page, err := client.GetPage[Device](ctx, c, platform.ObjectsPath, platform.ManagedObjects, query)
		if err != nil {
			return
		}
		for _, d := range page.Items {
			if d.Endpoint != "" {
				found[d.ID] = d
			}
		}
	}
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
