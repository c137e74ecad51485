package app_test

import (
	"slices"
	"strings"
	"testing"

	"dormouse/actors/changelog"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/service/dataout/feed"
)

func TestWhoeverHeardOfAnAlarmHearsOfItsEnd(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	s := newSale(t)
	f := s.follow(seller)
	group := s.create(seller, platform.ObjectsPath, `{"name":"North","c8y_IsDeviceGroup":{}}`)
	members := platform.ObjectsPath + "/" + group + "/childAssets"
	for _, end := range []struct {
		name string
		do   func(alarm string)
	}{
		{"cleared", func(alarm string) { s.ask(seller, 200, "PUT", alarm, `{"status":"CLEARED"}`) }},
		{"deleted", func(string) { s.ask(seller, 204, "DELETE", platform.AlarmsPath+"?type=fire&source="+s.id, "") }},
		{"moved", func(string) { s.move(seller, buyer) }},
	} {
		s.ask(seller, 201, "POST", members, `{"managedObject":{"id":"`+s.id+`"}}`)
		fire := s.report(`"type":"fire","text":"Flames","severity":"CRITICAL","heat":90`)
		alarm := platform.AlarmsPath + "/" + s.create(seller, platform.AlarmsPath, fire)
		s.ask(seller, 201, "POST", platform.AlarmsPath, fire)
		s.ask(seller, 200, "PUT", alarm, `{"severity":"MINOR","text":"Embers","heat":40}`)
		s.ask(seller, 200, "PUT", alarm, `{"severity":"WARNING"}`)
		s.ask(seller, 204, "DELETE", members+"/"+s.id, "")
		f.next(changelog.Alarms)
		end.do(alarm)
		ends := slices.DeleteFunc(f.next(changelog.Alarms), func(m feed.Message) bool {
			return !strings.Contains(string(m.Data), `"type":"fire"`) || !strings.Contains(string(m.Data), `"status":"CLEARED"`)
		})
		if len(ends) != 1 || !slices.ContainsFunc(ends[0].Parents, func(o ids.Object) bool { return o.String() == group }) {
			t.Fatalf("%s: the ends are %+v, want one for the former group", end.name, ends)
		}
		for text, want := range map[string]bool{
			"severity eq 'CRITICAL'": true, "severity eq 'MINOR'": true, "severity eq 'WARNING'": true, "heat gt 80": true, "text eq 'Flames'": true, "count eq 1": true,
			"severity eq 'MAJOR'": false, "heat gt 95": false, "action eq 'created'": false, "status eq 'ACTIVE'": false,
		} {
			if filter := must[feed.Filter](t)(feed.ParseFilter(text)); filter.Passes(&ends[0]) != want {
				t.Errorf("%s: %s passes the end: %t", end.name, text, !want)
			}
		}
	}
}
