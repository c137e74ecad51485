package releases

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

// recoverFromBackup deletes the devices of an upgraded cluster, and recovers them from the backup that the release has made.
func recoverFromBackup(t *testing.T, f fixture) {
	f.load(t, "backup")
	n := newNode(t, f.program, f.folder, "restored", 7000, "--data", "restored", "--seal-key-file", sealKeyFile)
	n.run("restore", "backup", "--data", "restored", "--seal-key-file", sealKeyFile)
	n.start()
	n.awaitReady()
	caller{t, n.api}.awaitStatus(http.StatusOK, http.MethodPost, "/cluster/format/finalize")
	acme := administratorOf(t, n.api, "acme")
	devices, want := describeDevices(acme)
	for _, id := range devices {
		acme.do(http.MethodDelete, platform.ObjectsPath+"/"+id+"?cascade=true", "")
	}
	n.run("devices", "recover", "backup", "--tenant", "acme", "--all", "--seal-key-file", sealKeyFile, "--confirm", "recover-devices")
	_, got := describeDevices(acme)
	if len(devices) == 0 || !slices.Equal(got, want) {
		t.Errorf("the devices are\n%s\nbut they were\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// describeDevices returns the IDs of the LwM2M devices that are not end devices, and lines with what must survive a recovery.
func describeDevices(c caller) (direct, lines []string) {
	for _, item := range c.list(platform.ObjectsPath, "&fragmentType=lwm2mEndpoint") {
		var device struct {
			ID, Name, Type, CreationTime string
			EndDevice                    *struct{} `json:"dormouse_EndDevice"`
		}
		check(c.t, json.Unmarshal(item, &device))
		if device.EndDevice == nil {
			direct = append(direct, device.ID)
		}
		lines = append(lines, fmt.Sprintln(device.ID, device.Name, device.Type, device.CreationTime))
		for _, m := range c.list(platform.MeasurementsPath, "&source="+device.ID) {
			lines = append(lines, string(m))
		}
		for _, name := range c.list("/identity/globalIds/"+device.ID+"/externalIds", "") {
			lines = append(lines, string(name))
		}
	}
	return direct, lines
}
