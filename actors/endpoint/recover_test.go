package endpoint

import (
	"errors"
	"testing"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/ids"
	"dormouse/codec/wire"
)

// save reads a device of the shard of e as a backup has it now.
func save(t testing.TB, e *Endpoint, id ids.Endpoint) *Returning {
	saved, err := ReadSavedDevice(e.shard.Env.State, e.shard.Env.Records, e.shard.ID, id, e.shard.Env.Seal, time.Time{})
	if err != nil {
		t.Fatal(err)
	}
	d, err := saved.parse(id, unsealed{})
	if err != nil {
		t.Fatal(err)
	}
	return d
}

func (r *rig) expectSteps(steps ...string) {
	r.t.Helper()
	for i := 0; i < len(steps); i += 2 {
		if got := r.play(steps[i]); got != steps[i+1] {
			r.t.Fatalf("%s: %s, want %s", steps[i], got, steps[i+1])
		}
	}
}

func TestAGatewayReturnsWithItsEndDevices(t *testing.T) {
	for wasSuspended, want := range map[bool]string{false: "2.01", true: "4.03"} {
		r := newRig(t)
		succeeds := func(_ []string, err error) { r.expectNoError(err) }
		r.expectSteps("join A B", "", "register", "2.01")
		name := storedFragments(`{"name":"Cellar"}`)
		r.deliver(r.idOf("B"), &SetFragments{Fragments: name, Reply: r.expectNoError})
		a := save(t, r.e, r.idOf("A"))
		b := save(t, r.e, r.idOf("B"))
		g := save(t, r.e, r.e.id)
		r.handle(&Suspend{Suspended: wasSuspended, Reply: r.expectNoError})
		for range 2 { // an interrupted deletion is repeated
			r.handle(&Suspend{Suspended: true, IsForDeletion: true, Reply: r.expectNoError})
		}
		r.expectSteps("delete A", "", "delete B", "", "delete gateway", "", "restart", "")

		r.handle(&Recover{Device: g, EndDevices: []*Returning{b}, Reply: succeeds})
		r.expectSteps("restart", "")
		r.handle(&Recover{EndDevices: []*Returning{a, b}, Reply: succeeds})
		r.deliver(r.idOf("B"), &FinishRecovery{Reply: r.expectNoError})
		if r.e.at.Registered || !save(t, r.e, r.idOf("A")).registration.IsRecovering() || save(t, r.e, r.idOf("B")).registration.IsRecovering() {
			t.Error("the gateway is registered, or the wrong end device is finished")
		}
		r.expectSteps("register", want)
		if !wasSuspended {
			r.expectSteps("send A B", "2.04", "values", "A=1 B=2", "states", "gateway=alwaysOn A=alwaysOn B=alwaysOn")
		}
		if got := save(t, r.e, r.idOf("B")).registration.Settings.Fragments; got != `{"name":"Cellar"}` {
			t.Errorf("the end device has the fragments %s", got)
		}
	}
}

func TestADeviceReturnsWithoutItsSession(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true}}`, "lwm2m=1.1")
	c.sequence = 40
	c.play("notify 40000/0/1; submit read /40000/0/2")
	saved := save(t, c.e, c.e.id)
	var result error
	reply := func(_ []string, err error) { result = err }
	c.handle(&Recover{Device: saved, Reply: reply})
	if !errors.Is(result, ErrAnnounced) {
		t.Fatalf("recovering a device that exists gives %v", result)
	}
	c.handle(&Remove{Reply: reply})
	c.handle(&Recover{Device: saved, Reply: reply})
	at := c.e.at
	if result != nil || !at.Secured || at.Session != nil || at.Registered || at.Active != 0 || !at.Path.IsZero() || !at.LastContact.IsZero() {
		t.Errorf("the contact is %+v, %v", at, result)
	}
	if len(saved.alarms) != 1 || len(save(t, c.e, c.e.id).alarms) != 1 || !c.e.hasMappedAlarms() {
		t.Error("the open alarm is missing, or no value would clear it")
	}
	if len(saved.lifecycle) == 0 || len(save(t, c.e, c.e.id).lifecycle) != len(saved.lifecycle) {
		t.Error("the events of the registration are missing")
	}
	c.handle(&FinishRecovery{Reply: func(err error) { result = err }})
	if result != nil || c.e.reg().IsRecovering() {
		t.Errorf("the recovery is not finished: %v", result)
	}
}

func TestTheFurtherFieldsOfADeletionAreStored(t *testing.T) {
	d := keyring.Deletion{IsUnderWay: true, Server: 1, Others: 2, ServerStandIn: 3, BootstrapStandIn: 4, Ended: []keyring.Fingerprint{5}}
	d.WasReplaced = true
	d.OpenAlarms = []uint64{8, 9}
	record := d.Append(nil)
	want := append(wire.AppendTime([]byte{1, 102}, d.KeyChanged), 2)
	for _, key := range []byte{8, 9, 1, 0, 2, 3, 4, 5} {
		want = append(want, 0, 0, 0, 0, 0, 0, 0, key)
	}
	parsed, err := keyring.ParseDeletion(record)
	if err != nil || string(record) != string(want) || string(parsed.Append(nil)) != string(want) {
		t.Errorf("the record is %x, and gives %+v, %v", record, parsed, err)
	}
}
