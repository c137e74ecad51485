package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/actors/history"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/devicechange"
)

// addChain adds devices that have one reading each, and lets each replace the one before it.
func (d *districts) addChain(t *testing.T, names ...string) {
	for i, name := range names {
		d.addMeter(t, name, "", daysAgo(35-10*i))
		if i > 0 {
			d.command(cli.Done, fmt.Sprintf("devices replace %s %s --at %s", names[i-1], name, stampOf(daysAgo(40-10*i))), "")
		}
	}
}

func TestAMoveShowsTheReplacementsThatItEnds(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	d.addChain(t, "a-old", "a-new")
	d.addChain(t, "b-old", "b-new")

	together := "devices move acme --device a-old --device a-new --confirm move-devices"
	d.command(cli.Failed, together, "ends 1 replacement .a-new replaced a-old at .*--confirm move-devices,end-replacement")
	d.command(cli.Done, together+",end-replacement", "Moved 2 devices")

	d.command(cli.Done, "devices move b-old acme --dry-run", `ends 1 replacement.*dry run\.\n$`)
	d.command(cli.Done, "devices move b-old acme", "ends 1 replacement")
	d.command(cli.Done, "devices move b-new acme --dry-run", `needs --confirm end-replacement\.`)
	d.command(cli.Failed, "devices move b-new acme", "b-new replaced a device at .*--confirm end-replacement")
}

func TestAMoveWarnsOfTheQuota(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	d.command(cli.Done, "tenants quota acme devices=2", "")
	d.command(cli.Done, "devices move acme --device g --dry-run", "acme has 4 devices, which exceeds its quota of 2")
	d.command(cli.Done, "devices move n1 acme", "^n1 was moved")
	d.command(cli.Done, "devices move n2 acme", "acme has 3 devices, which exceeds its quota of 2")
}

func TestAChangeSparesExcludedEndDevicesAndFailsForNamedOnes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	query := "?filter=" + url.QueryEscape("g* -endpoint:g/e0")
	for c, body := range map[*devicechange.Change]string{devicechange.Remove: "", devicechange.Suspend: "", devicechange.Move: `{"tenant":"acme"}`} {
		d.wantAnswer(http.StatusOK, "POST", c.Path()+query, body, "the filter excludes an end device that would go with the gateway: g and g/e1")
	}
	d.wantFound("g*", "g", "g/e0", "g/e1")
	d.command(cli.Done, "devices remove --group North --filter=-endpoint:n* --dry-run", "Delete 1 device: g.")

	d.command(cli.Failed, "devices suspend --device g/e0 --device n1", "g/e0: It was not changed.*Suspended 1 device")
	d.command(cli.Failed, "devices move acme --device g/e0", "g/e0: It was not changed")
	d.command(cli.Done, "devices suspend --device g/e0 --device g --device n1", "silences 2 end devices .*: g/e0 and g/e1.*Suspended 1 device")
}

func TestPreviewsOfOneDevice(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.command(cli.Done, "devices remove n1 --dry-run", `dry run\.\n$`)
	d.command(cli.Done, "devices remove g --dry-run", "needs --confirm delete-devices")
	d.command(cli.Done, "devices remove --device n1 --dry-run", "needs --confirm delete-devices")

	release := platform.DeviceAddress("g", "release")
	var plan platform.Plan
	check(t, json.Unmarshal(d.do("POST", release, "", platform.PreviewHeader, "true"), &plan))
	if plan.TargetCount != 3 {
		t.Errorf("the release has the targets %+v", plan.Targets)
	}
	_, err := d.api.Expect(http.StatusBadRequest, "POST", release, "", platform.PreviewHeader, "false")
	check(t, err)
}

func TestAnErasureSaysWhichPredecessorsItCannotReach(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addNeighbour()
	d.addChain(t, "kept", "moved", "reused", "last")
	d.command(cli.Done, "devices move moved acme", "")
	d.command(cli.Done, "devices remove reused --confirm delete-devices", "")
	d.addMeter(t, "reused", "", daysAgo(3))

	flags := " --include-replaced --confirm erase-data --until " + stampOf(daysAgo(1))
	d.command(cli.Done, "devices erase --device last --dry-run"+flags, `1 replaced device.* This concerns kept\..*"reused" .* another device.*"moved" has left`)
	d.command(cli.Done, "devices erase last"+flags, `"reused" .* another device.*"moved" has left.*last and of the replaced kept before`)
	d.wantReadings(t, map[string]int{"kept": 0, "reused": 1, "last": 0})
	d.command(cli.Done, "devices remove last", "")
	d.command(cli.Failed, "devices erase last --deleted"+flags, "no longer known")
}

func TestAnErasureOfASelectionCoversEachPredecessorOnce(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addChain(t, "c1", "c2", "c3")
	erase := "devices erase --until " + stampOf(daysAgo(1))
	d.command(cli.Done, erase+" --filter endpoint:c* --dry-run", "of 3 devices before .*: 3 measurements")
	d.command(cli.Failed, erase+" --device c2 --device c3 --dry-run", `"c2" has replaced c1`)

	erase += " --include-replaced --confirm erase-data"
	d.command(cli.Done, erase+" --filter endpoint:c* --dry-run", "of 3 devices before .*: 3 measurements")
	d.command(cli.Done, erase+" --device c2 --device c3 --dry-run", `: 3 measurements.*1 replaced device.* concerns c1\.`)
	d.command(cli.Done, erase+" --filter=-endpoint:c1", `"c1" keeps its data, because the filter excludes it`)
	d.wantReadings(t, map[string]int{"c1": 1, "c2": 0, "c3": 0})
}

func TestTheArchiveLearnsTheErasuresOfARemovedTenant(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	acme := d.addNeighbour()
	folder := filepath.Join(t.TempDir(), "readings")
	d.command(cli.Done, "archive "+folder, "")
	acme.do("POST", erasurePath("n-acme"), fmt.Sprintf(`{"until":%q}`, stampOf(daysAgo(1))), platform.ConfirmHeader, api.EffectEraseData)
	acme.do("DELETE", platform.RegistrationAddress("n-acme"), "")
	d.command(cli.Done, "tenants remove acme", "")
	check(t, apptest.Eventually(func() error {
		d.command(cli.Done, "archive "+folder, "")
		copied, err := os.ReadFile(filepath.Join(folder, "_dormouse", "erasures.json"))
		if err == nil && !strings.Contains(string(copied), `"n-acme"`) {
			return fmt.Errorf("the archive has the erasures %s", copied)
		}
		return err
	}))
}

func TestErasedPositionsDoNotSurviveInAReplacement(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	locate := func(name, latitude string) {
		device := &hall{t: t}
		device.Client = must[*apptest.Client](t)(apptest.Dial(d.node.CoAP()[0], device.answer))
		t.Cleanup(func() { _ = device.Close() })
		register := device.Registration(name)
		register.Payload = []byte("</6/0>")
		must[*coap.Message](t)(device.Exchange(register))
		device.send(`[{"n":"/6/0/0","v":` + latitude + `},{"n":"/6/0/1","v":9.5}]`)
		d.await(objectPath(d.awaitDevice(name)), latitude)
	}
	wantNoPosition := func(name string) {
		t.Helper()
		object := string(d.do("GET", objectPath(d.awaitDevice(name)), ""))
		if strings.Contains(object, `"lat"`) {
			t.Errorf("%s has a position: %s", name, object)
		}
	}
	const erase = " --include-replaced --until now --confirm erase-data"
	locate("p1", "53.731942")
	d.addMeter(t, "p2", "")
	d.command(cli.Done, "devices replace p1 p2", "")
	d.command(cli.Done, "devices erase p2"+erase, "")
	wantNoPosition("p2")

	d.addMeter(t, "q1", "latitude=1.25 longitude=2")
	locate("q2", "54.25")
	d.command(cli.Done, "devices replace q1 q2 --confirm overwrite-details", "")
	d.command(cli.Done, "devices erase q2"+erase, "")
	d.await(objectPath(d.awaitDevice("q2")), `"lat":1.25`) // a user has entered it
	d.command(cli.Done, "devices undo-replace q1", "")
	wantNoPosition("q2")
}

func TestRepeatingARunningErasureIsNotAuditedAgain(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	d := newDistricts(t)
	d.addMeter(t, "meter", "", daysAgo(3))
	until := daysAgo(1)
	begun := history.Cutoff{Endpoint: "meter", Until: until, Erased: time.Now(), IsUnfinished: true}
	check(t, d.node.PutCutoff(t.Context(), must[ids.Object](t)(ids.ParseObject(d.idOfEndpoint(t, "meter"))), &begun))
	d.command(cli.Done, "devices erase --device meter --confirm erase-data --until "+stampOf(until), "nothing to do")
	d.do("POST", erasurePath("meter"), fmt.Sprintf(`{"until":%q}`, stampOf(until)))
	entries := d.list(platform.AuditPath, "&activity=device.erased")
	if len(entries) > 0 {
		t.Errorf("the audit log has %s", entries)
	}
}
