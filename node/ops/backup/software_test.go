package backup

import (
	"encoding/hex"
	"strings"
	"testing"
	"time"

	"dormouse/actors/endpoint"
	"dormouse/actors/firmware"
	"dormouse/actors/operations"
	"dormouse/codec/link"
	"dormouse/codec/lwm2m"
	"dormouse/codec/wire"
)

// uninstallingJob is the stored job of an update of the package "evaluation" from 1.0.0 to 2.0, just after the
// device has accepted the Uninstall.
const uninstallingJob = "02020000010000020000000001020000100a6576616c756174696f6e03322e30222f696e76656e746f72792f62696e61726965732f6576616c756174" +
	"696f6e2d322e30000002030000c7fdd9afb2a4c7872a8080bdafe6e11f82102a0f1d238e32528bcf83b14f97202e68560694d87d605ef8b817652713" +
	"41988c60108f59e3fa192b578867226a2e623888270000000000000000000000010000000000000000008affb18f806900baefb18f80690000000098" +
	"e9b18f806900000000000a6576616c756174696f6e03322e30222f696e76656e746f72792f62696e61726965732f6576616c756174696f6e2d322e30" +
	"222f696e76656e746f72792f62696e61726965732f6576616c756174696f6e2d322e3000000005312e302e3005312e302e3000000000"

func TestRestoreDuringAnUninstall(t *testing.T) {
	for _, level := range backupLevels {
		p := newPair(t)
		p.level = level
		op := operations.Operation{ID: 1, Endpoint: device, Status: operations.Executing, Text: `swupdate [{"name":"evaluation","version":"2.0"}]`}
		job := must(firmware.Parse(must(hex.DecodeString(uninstallingJob))))
		job.Endpoint, job.Operation = device, op.ID
		p.put(0, wire.ClassContact, deviceKey, (&endpoint.Contact{Registered: true, Active: 1, Updating: true}).Append(nil))
		p.put(0, wire.ClassFirmware, deviceKey, job.Append(nil))
		p.put(0, wire.ClassOperation, wire.OperationKey(op.ID), op.Append(nil))
		p.put(0, wire.ClassActive, wire.DeviceOperationKey(device, op.ID), nil)

		get, _ := p.restored(t, RestoreOptions{})
		failed := must(operations.Parse(get(0, wire.ClassOperation, wire.OperationKey(op.ID))))
		if failed.Status != operations.Failed || !strings.HasSuffix(failed.Failure, "may no longer run 1.0.0.") {
			t.Errorf("level %d: the operation is %v: %s", level, failed.Status, failed.Failure)
		}
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		readsAgain := false
		if c.Updating {
			next := must(firmware.Parse(get(0, wire.ClassFirmware, deviceKey)))
			readsAgain = next.Operation == 0 && !next.Dormant()
		}
		if !readsAgain {
			t.Errorf("level %d: the packages are not read again", level)
		}
	}
}

func TestRestorePlansAReadOfTheSoftware(t *testing.T) {
	for object, want := range map[uint16]bool{firmware.PackageObject: true, firmware.ComponentObject: true, firmware.FirmwareObject: false} {
		p := newPair(t)
		registered := time.Now().Add(-24 * time.Hour)
		r := endpoint.Registration{Name: "meter", Registered: true, Since: registered, Looked: registered}
		r.Objects.Objects = []link.Object{{Path: lwm2m.NewPath(object, 0)}}
		p.put(0, wire.ClassRegistration, deviceKey, r.AppendAt(p.level, nil))
		p.put(0, wire.ClassContact, deviceKey, (&endpoint.Contact{Registered: true}).Append(nil))

		get, _ := p.restored(t, RestoreOptions{})
		var c endpoint.Contact
		check(c.Parse(get(0, wire.ClassContact, deviceKey)))
		looked := must(endpoint.ParseRegistration(get(0, wire.ClassRegistration, deviceKey))).Looked
		if c.Unread != want || looked.After(registered) != want {
			t.Errorf("object %d: unread is %t since %v; want %t", object, c.Unread, looked, want)
		}
	}
}
