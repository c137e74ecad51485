package admin

import (
	"math"
	"net/http"
	"strconv"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/groups"
)

// defaultGroupPageSize is the number of device groups in a page if the request has no pageSize.
const defaultGroupPageSize = 200

// groupStore is a function that returns a tenant's device groups. Its methods are the handlers of the routes.
type groupStore func(tenant string) groups.TableStore

// DeviceGroupRoutes returns the API routes that list device groups with their counts, and that create groups. Its
// argument looks up the groups of a tenant.
func DeviceGroupRoutes(of func(tenant string) groups.TableStore) RouteSet {
	return RouteSet{func(*site) []route {
		return inArea("lwm2m", []route{
			{id: "listDeviceGroups", method: "GET", path: groups.TablePath,
				serve: need(access.InventoryRead, groupStore(of).list), scope: filtered,
				summary: "List device groups with the numbers of their devices by state and of their open alarms",
				query:   "cursor", parameters: deviceGroupParameters, answer: deviceGroupsSchema},
			{id: "createDeviceGroup", method: "POST", path: groups.TablePath,
				serve: need(access.InventoryWrite, withJSON(groupStore(of).create)), scope: denied,
				summary: "Create the device group with a path and any missing groups above it, unless the group exists",
				body:    newDeviceGroupSchema, example: newDeviceGroupExample, status: http.StatusCreated,
				answer: schemaOf[groups.Location]("DeviceGroup", nil), audit: "group.created"},
		})
	}}
}

const newDeviceGroupExample = `{"path":"North/Harbour"}`

var (
	deviceGroupParameters = []parameter{
		{name: "parent", schema: tree{"type": "string"}, filter: true,
			description: "The ID of the group whose subgroups are listed. By default, the topmost groups are listed."},
		{name: "depth", schema: tree{"type": "string"},
			description: "The number of levels to list, all for every level, or auto for as many whole levels as " +
				"fit into one page. The default is 1."},
		{name: "withCounts", schema: tree{"type": "boolean"},
			description: "If false, devices and alarms are not counted, which is faster. The default is true."},
		{name: "withDynamic", schema: tree{"type": "boolean"}, description: "If true, the last page has the field dynamicGroups."},
		{name: "withDigest", schema: tree{"type": "boolean"},
			description: "If true, the response has the field membersDigest. This reads the IDs of all members."},
		{name: "pageSize", schema: tree{"type": "integer", "minimum": 1},
			description: "The maximum number of groups in the page. The default is 200, and at most 2000 are returned."},
	}
	deviceGroupsSchema = schemaOf[groups.Table]("DeviceGroups", notes{
		"groups": "The groups, sorted by name, each followed by its subgroups. A group with several parents is " +
			"listed below each of them.",
		"groups.path":      "The names of the group and of the groups above it, separated by slashes.",
		"groups.level":     "The level of the group, where 0 is the first level that is listed.",
		"groups.subgroups": "The number of direct subgroups.",
		"groups.devices": "The number of devices in the group and its subgroups, each counted once. " +
			"It is 0 if withCounts is false.",
		"groups.states": "The number of those devices in each state.",
		"groups.alarms": "The number of the uncleared alarms of those devices, by severity.",
		"dynamicGroups": "The dynamic groups, without counts, if withDynamic is true. They are on the last page.",
		"parent":        "The group that the parameter parent names.",
		"ancestors":     "The groups above the parent, beginning at the top.",
		"cursor":        "The cursor for the next page. Omitted on the last page.",
		"asOf":          "The time at which states and alarms were determined. Memberships are always current.",
		"counting":      "The number of shards whose devices are still being loaded. Try again shortly for a complete result.",
		"missing":       "Shards for which no node responded.",
		"membersDigest": "A value that changes whenever a member joins or leaves the parent or any group below it. " +
			"Without a parent, it covers all groups that the caller may see.",
	})
	newDeviceGroupSchema = schemaOf[api.NewDeviceGroup]("NewDeviceGroup", notes{
		"path":   "Up to 16 names, separated by slashes.",
		"parent": "The ID of the group below which the path begins. By default, it begins at the top level.",
	})
)

var errNoDeviceGroups = api.Refuse(api.ErrNotFound, "This server does not support device groups.")

// deviceGroups returns the device groups that the caller may see.
func (s *site) deviceGroups(r *http.Request) (groups.TableSource, error) {
	if s.Groups == nil {
		return nil, errNoDeviceGroups
	}
	return narrowed(r, s.Groups)
}

// deviceGroupID parses the named query parameter as the ID of a device group. It returns 0 if the parameter is absent.
func (p *parameters) deviceGroupID(name string) ids.Object {
	text := p.text(name)
	id, _ := ids.ParseObject(text)
	if text != "" && id == 0 {
		p.fault("%s=%.40s is not valid: it must be the ID of a device group", name, text)
	}
	return id
}

// withSubgroups returns the IDs of a device group and of its subgroups, or nil for the ID 0. It records any error in q.
func (s *site) withSubgroups(r *http.Request, q *parameters, id ids.Object) (groups []ids.Object) {
	if id == 0 || q.err != nil {
		return nil
	}
	source, err := s.deviceGroups(r)
	if err == nil {
		groups, err = source.GroupWithSubgroups(r.Context(), id)
	}
	q.err = err
	return groups
}

func (of groupStore) list(_ http.ResponseWriter, r *http.Request) (answer, error) {
	q := parseQuery(r.URL.RawQuery)
	query := groups.TableQuery{
		Parent: q.deviceGroupID("parent"), Depth: q.groupDepth(),
		Size:       int(min(q.integer("pageSize", defaultGroupPageSize, 1, math.MaxInt64), platform.MaxPageSize)),
		WithCounts: q.text("withCounts") == "" || q.bool("withCounts"),
		WithDigest: q.bool("withDigest"), WithDynamic: q.bool("withDynamic"),
	}
	if cursor := q.text("cursor"); cursor != "" {
		offset, err := strconv.ParseUint(cursor, 10, 31)
		query.Offset = int(offset)
		if err != nil {
			q.fault("the query parameter \"cursor\" is not a valid paging cursor for this list: " +
				"omit it to start at the first page")
		}
	}
	if q.err != nil {
		return answer{}, q.err
	}
	source, err := narrowed(r, of)
	if err != nil {
		return answer{}, err
	}
	table, err := source.GroupTable(r.Context(), query)
	return jsonAnswer("", table, err)
}

// groupDepth parses the query parameter "depth" as a value for groups.TableQuery.Depth.
func (p *parameters) groupDepth() int {
	switch text := p.text("depth"); text {
	case "":
		return 1
	case "all":
		return groups.AllLevels
	case "auto":
		return groups.AutoDepth
	default:
		depth, err := strconv.ParseUint(text, 10, 31)
		if err != nil || depth == 0 {
			p.fault("depth=%.40s is not valid: it must be a number of levels from 1 up, all or auto", text)
		}
		return int(depth)
	}
}

func (of groupStore) create(_ http.ResponseWriter, r *http.Request, wanted api.NewDeviceGroup) (answer, error) {
	parent, _ := ids.ParseObject(wanted.Parent)
	if wanted.Parent != "" && parent == 0 {
		return answer{}, groups.NoGroup(wanted.Parent)
	}
	made, err := of(callerOf(r).Tenant).EnsureGroupBelow(r.Context(), parent, wanted.Path)
	a, err := jsonAnswer("", made, err)
	return a.createdAt(r, platform.ObjectsPath+"/"+made.ID), err
}
