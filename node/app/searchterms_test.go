package app_test

import (
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/cli"
	"dormouse/node/service/alarmrules"
)

func TestTheColumnsAreSearchTerms(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	for name, dBm := range map[string]int64{"weak": -110, "imei:35": -70} {
		device := d.node.device(t, name)
		signal := lwm2m.NewPath(4, 0, 2)
		device.Set(signal, lwm2m.Integer(dBm))
		d.node.run(t, d.node.object(t, device).ID, "read "+signal.String())
	}
	d.raiseAlarm(d.awaitDevice("n2"), "frost", "MINOR")
	for filter, want := range map[string]string{
		"signal:<-100": "weak", "-signal:<-100 -alarms:>0 endpoint:weak,imei*": "imei:35", "alarms:2": "n2",
		"name:N1 new:<1h": "n1", "id:" + d.awaitDevice("s1"): "s1", "imei:35": "imei:35",
	} {
		path := platform.DevicesPath + "?q=" + url.QueryEscape(filter)
		d.await(path, `"total":1,`)
		found, err := d.node.find(filter, "")
		if err != nil || len(found.Devices) != 1 || found.Devices[0].Endpoint != want || len(found.Unknown) > 0 {
			t.Errorf("%s finds %+v, want %s; %v", filter, found, want, err)
		}
	}
	d.post(platform.BulkOperationsPath, `{"filter":"name:n1","creationRamp":1,"operationPrototype":{"c8y_Command":{"text":"read /3/0/0"}}}`)
	d.await(platform.OperationsPath+"?deviceId="+d.awaitDevice("n1"), "read /3/0/0")

	for _, term := range []string{"region:north", "-region:north", "rssi:<-100"} {
		d.await(platform.DevicesPath+"?q="+url.QueryEscape(term), `"unknown":[{"word":"`)
	}
	d.command(cli.Done, "devices find region:north", "warning: .*not a known condition")
	d.newAdminsBrowser(t).open("/ui/devices?q=region:north", "not a known condition")
}

func (d *districts) newAdminsBrowser(t *testing.T) *formFiller {
	return newFormFiller(t, d.node, d.api.User, d.api.Password)
}

func TestADynamicGroupIsCalledOne(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	empty := strings.TrimSpace(d.command(cli.Done, "groups add Empty", ""))
	low := d.post(platform.ObjectsPath, `{"name":"low","c8y_IsDynamicGroup":{},"c8y_DeviceQueryString":"$filter=(bygroupid(%s))"}`, empty)
	const reason = "is a dynamic group"
	for _, line := range []string{"devices find group:low", "devices find groupid:" + low, "alarms list --group low", "groups assign low n1"} {
		d.command(cli.Failed, line, reason)
	}
	d.command(cli.Done, "groups list", `low +dynamic`)
	d.command(cli.Done, "devices find group:none", "")
	d.wantAnswer(http.StatusUnprocessableEntity, "GET", platform.AlarmsPath+"?group="+low, "", reason)
	d.wantAnswer(http.StatusUnprocessableEntity, "POST", alarmrules.Path,
		`{"name":"warm","filter":"group:low","path":"/3303/*/5700","levels":[{"severity":"MAJOR","above":15}]}`, reason)
	d.wantAnswer(http.StatusUnprocessableEntity, "POST", "/user/management/users",
		`{"userName":"ann","password":"a long enough secret","deviceGroups":["`+low+`"]}`, reason)
	d.newAdminsBrowser(t).open("/ui/devices?q=group:low", reason)
	d.command(cli.Done, "apply --prune "+folderWithoutGroup(t, d, "Empty"), "a dynamic group names it")
}

// folderWithoutGroup exports the configuration, and deletes the file of one topmost group.
func folderWithoutGroup(t *testing.T, d *districts, name string) string {
	dir := t.TempDir()
	d.command(cli.Done, "export "+dir, "")
	for _, file := range must[[]string](t)(filepath.Glob(filepath.Join(dir, "groups", "*"))) {
		if strings.Contains(string(must[[]byte](t)(os.ReadFile(file))), name) {
			check(t, os.Remove(file))
		}
	}
	return dir
}

func TestGroupsDoNotDifferOnlyInCase(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Done, "groups add north/HARBOUR", "^"+d.harbour+"\n$")
	d.command(cli.Failed, "groups rename South NORTH", "already exists")
	d.command(cli.Done, "groups add South/harbour", "")
	d.command(cli.Failed, "groups move South/harbour North", "already exists")
	d.command(cli.Done, "groups rename South SOUTH", "renamed")

	twin := d.addGroup("north") // the inventory routes accept it
	d.command(cli.Done, "groups add north", "^"+twin+"\n$")
	d.command(cli.Done, "devices find group:North", "warning: .*ambiguous.*groupid:"+twin)
	d.newAdminsBrowser(t).open("/ui/devices?q=group:North", "is ambiguous")
}
