package app_test

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api/preferences"
	"dormouse/node/app"
	"dormouse/node/service/alarmrules"
	"dormouse/node/service/campaigns/rollout"
)

func (c caller) addGroup(name string, members ...any) (id string) {
	c.t.Helper()
	id = c.post(platform.ObjectsPath, `{"name":%q,"type":"c8y_DeviceGroup","c8y_IsDeviceGroup":{}}`, name)
	for _, member := range members {
		c.post(platform.ObjectsPath+"/"+id+"/childAssets", `{"managedObject":{"id":"%v"}}`, member)
	}
	return id
}

func (c caller) renameGroup(id, name string) {
	c.t.Helper()
	c.do(http.MethodPut, platform.ObjectsPath+"/"+id, fmt.Sprintf(`{"name":%q}`, name))
}

func TestStoredFiltersFollowARenamedGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	config := settings(t.TempDir())
	config.Shards = 2
	n := start(t, config, app.Options{})
	c := caller{t, n.api}
	fridge, oven := n.device(t, "fridge"), n.device(t, "oven")
	harbour := c.addGroup("Harbour", c.addGroup("Pier", n.object(t, fridge).ID))
	c.addGroup("Depot", n.object(t, oven).ID)

	c.post(alarmrules.Path, `{"name":"warm","filter":"group:Harbour","path":"/3303/*/5700","observe":false,"levels":[{"severity":"CRITICAL","above":15}]}`)
	c.post(preferences.ViewsPath, `{"name":"Cold","page":"devices","query":"q=group%%3AHarbour","pinned":true}`)
	draft := rollout.Path + "/" + c.post(rollout.Path, `{"targets":{"filter":"group:Harbour"},"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`)
	upload(t, fridge, time.Now().Add(-time.Minute), 30)
	raised := c.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE")
	expectFilter := func(inJSON, inQuery string) {
		t.Helper()
		wantText(t, string(c.do(http.MethodGet, alarmrules.Path+"/warm", "")), `"filter":"`+inJSON+`"`)
		wantText(t, string(c.do(http.MethodGet, draft, "")), `"filter":"`+inJSON+`"`)
		wantText(t, string(c.do(http.MethodGet, preferences.Path, "")), `"query":"q=`+inQuery+`","pinned":true`)
	}

	c.renameGroup(harbour, "North harbour")
	expectFilter(`group:\"North harbour\"`, "group%3A%22North+harbour%22")

	tooLarge := fmt.Sprintf(`{"name":"Docks","a":%q}`, strings.Repeat("x", platform.MaxBody/2+1))
	c.do(http.MethodPut, platform.ObjectsPath+"/"+harbour, strings.Replace(tooLarge, `"name":"Docks","a"`, `"b"`, 1))
	if r, err := c.api.Do(http.MethodPut, platform.ObjectsPath+"/"+harbour, tooLarge); err != nil || r.Status/100 != 4 {
		t.Fatalf("a rename that makes the group too large: %d, %v", r.Status, err)
	}
	expectFilter(`group:\"North harbour\"`, "group%3A%22North+harbour%22")

	c.renameGroup(harbour, "Depot") // the other group of that name must stay outside
	expectFilter("groupid:"+harbour, "groupid%3A"+harbour)
	sendValue(t, oven, temperature, 200)
	sendValue(t, fridge, temperature, 31)
	if alarms := c.awaitAlarms("Rule_warm_0 CRITICAL ACTIVE"); alarms[0].ID != raised[0].ID {
		t.Errorf("the alarm %s was replaced by %s", raised[0].ID, alarms[0].ID)
	}
	c.post(draft+"/start", "")
	c.await(draft, `"counts":{"total":1,`)
}
