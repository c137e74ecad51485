package admin_test

import (
	"context"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/node/admin"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
)

// fixedGroups has the group North with the subgroup Harbour.
type fixedGroups struct{ groups.TableSource }

var fixedTree = groups.NewTableTree(map[ids.Object]groups.Group{
	1: {Name: "North"}, 2: {Name: "Harbour", Parents: []ids.Object{1}},
})

func (fixedGroups) GroupTable(_ context.Context, q groups.TableQuery) (groups.Table, error) {
	return fixedTree.Table(q, nil), nil
}

func (fixedGroups) GroupWithSubgroups(_ context.Context, id ids.Object) ([]ids.Object, error) {
	return fixedTree.WithSubgroups(id), nil
}

func (fixedGroups) EnsureGroupBelow(context.Context, ids.Object, string) (groups.Location, error) {
	return fixedTree.Locate(2), nil
}

var fixedGroupRoutes = admin.DeviceGroupRoutes(func(string) groups.TableStore { return fixedGroups{} })

func init() {
	features["DeviceGroupRoutes"] = feature{
		declared: fixedGroupRoutes,
		serve:    func(*testing.T, *system.Group) admin.RouteSet { return fixedGroupRoutes },
		populate: func(*world, string) map[string]string { return nil },
	}
}

func TestDeviceGroupParameters(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Routes = []admin.RouteSet{fixedGroupRoutes} })
	for query, cause := range map[string]string{
		"parent=North": "the ID of a device group", "parent=0": "the ID of a device group", "depth=0": "all or auto",
		"depth=-1": "all or auto", "cursor=-1": "paging cursor", "pageSize=0": "pageSize", "withCounts=maybe": "withCounts",
		"withDigest=maybe": "withDigest",
	} {
		if r := w.want(400, "GET", groups.TablePath+"?"+query, ""); !strings.Contains(r.body, cause) {
			t.Errorf("%s: %s", query, r.body)
		}
	}
	for query, want := range map[string]string{
		"":                              `"signedOff":0,"suspended":0},"alarms":{"critical":0,"major":0,"minor":0,"warning":0}}]}`,
		"withCounts=false":              `"subgroups":1,"devices":0}]}`,
		"depth=all&pageSize=1":          `"cursor":"1"`,
		"depth=2&pageSize=1&cursor=1":   `{"groups":[{"id":"2","name":"Harbour","path":"North/Harbour","parentId":"1","level":1,`,
		"parent=1&depth=auto&cursor=99": `{"groups":[],"parent":{"id":"1",`,
	} {
		if r := w.want(200, "GET", groups.TablePath+"?"+query, ""); !strings.Contains(r.body, want) {
			t.Errorf("%s: %s", query, r.body)
		}
	}
	w.want(404, "POST", groups.TablePath, `{"path":"Pier","parent":"North"}`)
	w.want(422, "POST", groups.TablePath, `{"name":"Pier"}`)
}
