package alarmrules

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/codec/wire"
	"dormouse/node/api"
	"dormouse/node/core/system"
	"dormouse/node/service/groups"
	"dormouse/node/service/telemetry"
)

func TestPreviewAndBlindListOfAGroupReadOnlyItsMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newSweptShard(t)
		s := w.service
		s.Data = telemetry.New(telemetry.Options{Door: s.door, Env: s.env, Kept: func(string, time.Time) telemetry.Kept { return telemetry.Kept{} }})
		for i, id := range w.devices[9:30] { // the first one is still listed, but has left its group
			w.Put(0, wire.ClassRelation, groups.Link{Object: ids.Object(2 + i/11), Relation: platform.ChildAssets, Other: id.Object()}.Key(), nil)
		}
		parse := func(path, filter string) platform.Fragments {
			members, err := platform.ParseFragments([]byte(`{"name":"a","filter":"` + filter + `","path":"` + path + `","levels":[{"severity":"MAJOR","above":8}]}`))
			w.check(err)
			return members
		}
		for filter, want := range map[string]struct{ devices, visited int }{
			"group:G":         {20, 0},
			"group:G meter-1": {10, 0},
			"-group:G":        {sweptDevices - 20, sweptDevices},
		} {
			w.visited = 0
			p, err := s.Preview(t.Context(), parse("/3303/0/5700", filter), time.Time{}, time.Time{})
			w.check(err)
			if p.Devices != want.devices || p.AtOnce != want.devices || w.visited != want.visited {
				t.Errorf("%s: %d devices have %d alarms after a scan of %d, want %+v", filter, p.Devices, p.AtOnce, w.visited, want)
			}
		}

		record, err := s.parse(t.Context(), parse("/3303/0/5701", "group:G"), "a")
		w.check(err)
		_, err = ruleKind.Put(t.Context(), s.Group, system.NodeIn(""), "a", record, 0)
		w.check(err)
		w.visited = 0
		var blind []ids.Endpoint
		for page := (api.Page{Size: 7}); blind == nil || page.Cursor != ""; {
			list, err := s.Blind(t.Context(), "a", page)
			if err != nil || len(list.Items) == 0 {
				t.Fatalf("a page is empty, with the error %v", err)
			}
			for _, d := range list.Items {
				id, err := ids.ParseObject(d.ID)
				w.check(err)
				blind = append(blind, id.Endpoint())
			}
			page.Cursor = list.Cursor
		}
		if !slices.Equal(blind, slices.Sorted(slices.Values(w.devices[10:30]))) || w.visited != 0 {
			t.Errorf("the blind devices are %v after a scan of %d", blind, w.visited)
		}
	})
}
