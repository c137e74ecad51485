package groups

import (
	"context"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/domain/search"
	"dormouse/node/api"
)

// TablePath is the API path of the table of groups.
const TablePath = "/service/lwm2m-agent/groups"

// The types of the managed objects of groups. Applications for Cumulocity IoT show only objects of TopType at the
// top of their tree.
const (
	TopType      = "c8y_DeviceGroup"
	SubgroupType = "c8y_DeviceSubgroup"
)

// TableSource provides the device groups of one tenant.
type TableSource interface {
	// GroupTable returns one page of the table. It returns api.ErrNotFound if q.Parent is not a group.
	GroupTable(ctx context.Context, q TableQuery) (Table, error)
	// GroupWithSubgroups returns the sorted IDs of a group and of all groups below it. It returns
	// api.ErrNotFound if the ID is not that of a group.
	GroupWithSubgroups(ctx context.Context, group ids.Object) ([]ids.Object, error)
	// GroupTree returns all groups.
	GroupTree(ctx context.Context) (Tree, error)
	// RejectDynamicGroups returns api.ErrUnprocessable if one of the values, which the tree lacks, names a dynamic group.
	RejectDynamicGroups(ctx context.Context, missing ...search.Value) error
	// DigestDevices identifies all matching devices, however many they are. It fails if a shard does not respond.
	DigestDevices(ctx context.Context, s search.Search) (api.DeviceDigest, error)
	api.DeviceSelector
}

// TableStore provides and creates the device groups of one tenant.
type TableStore interface {
	TableSource
	// EnsureGroupBelow returns the group with a path below a parent group, or below the top of the tree if the
	// parent is 0. It creates the groups on the path that do not exist yet.
	EnsureGroupBelow(ctx context.Context, parent ids.Object, path string) (Location, error)
}

// Special values of TableQuery.Depth.
const (
	AllLevels = -1 // list every group below the parent
	AutoDepth = -2 // list as many whole levels as fit into one page, but at least one level
)

// TableQuery selects the rows of a Table.
type TableQuery struct {
	Parent       ids.Object // 0 selects the topmost groups
	Depth        int        // the number of levels to list, or AllLevels or AutoDepth
	Offset, Size int        // the rows to skip, and the maximum number of rows
	WithCounts   bool
	WithDynamic  bool // fill Table.DynamicGroups
	WithDigest   bool // compute Table.MembersDigest
}

// Table is one page of the table of groups. Each group is followed by its subgroups, and siblings are sorted by
// name. A group with several parents has a row below each of them, and its subgroups follow only the first row.
type Table struct {
	Groups    []TableRow `json:"groups"`
	Cursor    string     `json:"cursor,omitempty"` // the TableQuery.Offset of the next page, in decimal
	Parent    *TableRow  `json:"parent,omitempty"`
	Ancestors []Location `json:"ancestors,omitempty"` // the groups above Parent, beginning at the top
	AsOf      time.Time  `json:"asOf,omitzero"`
	api.Gaps

	// DynamicGroups lists the dynamic groups below Parent, or else all of them. They have no counts.
	DynamicGroups []TableRow `json:"dynamicGroups,omitempty"`

	// MembersDigest changes whenever a member joins or leaves Parent or any group below it, whichever page is
	// requested. Without a parent, it covers all groups that the caller may see.
	MembersDigest string `json:"membersDigest,omitempty"`
}

// Location identifies a group and its place in the tree.
type Location struct {
	ID   string `json:"id"`
	Name string `json:"name"`
	Path string `json:"path"`
}

// TableRow describes one group in a Table.
type TableRow struct {
	Location
	ParentID  string           `json:"parentId,omitempty"`
	Level     int              `json:"level"`     // 0 for the first level that the table lists
	Subgroups int              `json:"subgroups"` // the number of direct subgroups
	Devices   int64            `json:"devices"`
	States    map[string]int64 `json:"states,omitempty"`
	Alarms    map[string]int64 `json:"alarms,omitempty"`
	IsDynamic bool             `json:"isDynamic,omitempty"`
}

// NoGroup returns the error for an ID that does not belong to a device group.
func NoGroup(id string) error {
	return api.Refuse(api.ErrNotFound, "There is no device group with ID %.40q.", id)
}
