package endpoint

import (
	"fmt"
	"go/ast"
	"go/parser"
	"go/token"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/actors/keyring"
	"dormouse/actors/replacement"
	"dormouse/codec/wire"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/domain/diary"
	"dormouse/internal/domain/provision"
	"dormouse/internal/testkit/suite"
)

// handleEvent is how the rigs of this package give an event to an endpoint. The search for read faults replaces it.
var handleEvent = (*Endpoint).Handle

// TestAFailedReadChangesNothing searches for events that act on a failed read. It runs other tests of
// this package as stories, and repeats their events on copies of the store: see faultSearch. Each read
// that an event makes fails once, and each class of records that it reads fails altogether. The event
// must then write and send nothing, and its retry must give the result of an undisturbed run.
//
// The test finds the kinds of events in the source, and fails if no story has one of them. Add a new
// kind to playRareEvents, or add a test that uses it to the stories.
func TestAFailedReadChangesNothing(t *testing.T) {
	suite.Integration(t)
	search := newFaultSearch(t)
	handleEvent = search.handle
	defer func() { handleEvent = (*Endpoint).Handle }()
	stories := map[string]func(*testing.T){
		"scenarios":       TestScenarios,
		"rare events":     playRareEvents,
		"lost address":    playLostAddress,
		"replacement":     playReplacement,
		"permission":      playBootstrapPermission,
		"recovery":        TestADeviceReturnsWithoutItsSession,
		"erasure":         TestAnErasedDeviceReturnsWithoutItsPast,
		"later cut-off":   TestAMoveAppliesTheLaterCutoffOfTheNewTenant,
		"inherited past":  TestHistoryFromABackupInheritsErasuresAndMoves,
		"erased gateway":  playErasedGateway,
		"erased payloads": playErasedPayloads,
		"end devices":     TestAGatewayReturnsWithItsEndDevices,
		"rules":           TestAlarmRules,
		"wrong clock":     TestRulesCountOnAfterAClockThatWasAhead,
		"renewals":        TestObservationsOfEndDevicesAreRenewed,
		"decoding":        TestOnlyALaterPayloadClearsAFailure,
		"redecoding":      playDecodingAgain,
		"data out":        TestAvailabilityIsLogged,
		"side session":    TestWhichSessionStays,
		"resumption":      playResumption,
		"model": func(t *testing.T) {
			for _, seed := range []uint64{3, 4, 8, 9} { // those with campaigns, firmware and profiles
				runModel(t, seed, 400, nil)
			}
		},
	}
	if !testing.Short() {
		stories["gateways"] = TestGateway
	}
	for _, name := range slices.Sorted(maps.Keys(stories)) {
		t.Run(name, stories[name])
	}
	for _, kind := range eventKinds(t) {
		classes, searched := search.classes[kind]
		if t.Logf("%s reads the classes %q", kind, slices.Sorted(maps.Keys(classes))); !searched {
			t.Errorf("no story has an event %s", kind)
		}
	}
	t.Logf("%d faults", search.faults)
}

// eventKinds returns the names of all types of this package that are events.
func eventKinds(t *testing.T) (kinds []string) {
	for _, name := range sourceFiles(t) {
		file, err := parser.ParseFile(token.NewFileSet(), name, nil, parser.SkipObjectResolution)
		if err != nil {
			t.Fatal(err)
		}
		for _, d := range file.Decls {
			if f, ok := d.(*ast.FuncDecl); ok && f.Recv != nil && f.Name.Name == "handle" {
				receiver := f.Recv.List[0].Type
				if pointer, ok := receiver.(*ast.StarExpr); ok {
					receiver = pointer.X
				}
				kinds = append(kinds, fmt.Sprint(receiver))
			}
		}
	}
	if !slices.Contains(kinds, reflect.TypeFor[Datagram]().Name()) {
		t.Fatalf("the kinds of events are not found: %q", kinds)
	}
	return kinds
}

func sourceFiles(t *testing.T) []string {
	names, err := filepath.Glob("*.go")
	if err != nil {
		t.Fatal(err)
	}
	return slices.DeleteFunc(names, func(name string) bool { return strings.HasSuffix(name, "_test.go") })
}

// A read that bypasses Shard.state would not fail its event.
func TestEventsReadThroughTheShard(t *testing.T) {
	outsideEvents := []string{"doc.go", "env.go", "reads.go", "served.go", "template_scan.go"}
	for _, name := range sourceFiles(t) {
		source, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		if strings.Contains(strings.ToLower(string(source)), "env.state") && !slices.Contains(outsideEvents, name) {
			t.Errorf("%s reads Env.State: use e.shard.state()", name)
		}
	}
}

// playRareEvents gives the events that no other story has to a device with values, an alarm, an
// operation, credentials and a reader of its changes.
func playRareEvents(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true}}`, "lwm2m=1.1")
	c.shard.Log.Want("", ^changelog.Kinds(0))
	c.sequence = 40
	c.play("notify 40000/0/1; submit read /40000/0/2; handshake; update; wait 5s")
	c.env.Firmware = new(replay)
	c.say(`CON POST mid=# token=a1 path=rd query=ep=urn:dev:1&lwm2m=1.1 payload=</>;ct=110,</3/0>,</5/0>,</40000/0>`)
	c.serve()
	if c.command("submit", "fwupdate meter;2.0;coap://h/2.0"); !c.e.at.Updating {
		t.Fatalf("no firmware job has begun:\n%s", c.out.String())
	}
	done := func(error) {}
	for _, ev := range []Event{
		Replan{},
		ResumeRequests{},
		&CountTraffic{},
		&CountRejections{Tallies: diary.Tallies{diary.Once(diary.Rejection, c.now)}, Reply: done},
		&RotateKeys{Key: []byte("a newer key"), Reply: func(Rotated, error) {}},
		&RetireKeys{Reply: done},
		&ImageChunk{Bytes: []byte{1}},
		&DownloadAnswer{Message: []byte{0x60, 0x45, 0, 1}},
		&DownloadAnswer{Client: DownloadClient{Side: wire.SecureSign(pathTo(c.peer).Peer)}},
		&ESTAnswer{Message: []byte{0x60, 0x45, 0, 2}},
		&Trace{On: true, Reply: func(time.Time, error) {}},
		&Migrate{Reply: func(int, error) {}},
		&Record{Reply: done, Do: func(_ time.Time, r *history.Recorder, _ *wire.Batch) error { _, err := r.CountAlarms(); return err }},
		&ReviewRules{Complete: true, Reply: done},
		&LeaveRules{Reply: done},
		&ForTenant{Event: &Suspend{Suspended: true, Reply: done}},
		&Move{Tenant: "north", Reply: done},
		&Remove{Reply: func([]string, error) {}},
	} {
		c.handle(ev)
	}
}

// playBootstrapPermission lets an operator open and close the plain bootstrap of a device.
func playBootstrapPermission(t *testing.T) {
	w := newWorld(t)
	mustSucceed := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	device := provision.Device{Endpoint: testName, Mode: provision.PSK, PSKID: "id", PSKKey: provision.NewKey([]byte("0123456789abcdef")), BootstrapMode: provision.NoSec}
	w.handle(&Announce{Device: device, Serial: 1, Reply: func(_ []string, err error) { mustSucceed(err) }})
	for _, permission := range []keyring.PlainPermission{keyring.PlainOnce, keyring.PlainNone} {
		w.handle(&PermitPlainBootstrap{Permission: permission, Reply: mustSucceed})
		w.handle(&CheckPlainBootstrap{Reply: func(error) {}})
	}
}

// playReplacement lets a device with an alarm and an operation replace one device, be replaced by another, and undo both.
func playReplacement(t *testing.T) {
	c := newDTLSClient(t, `{"1":{`+heatSeries+`,`+hotAlarm+`,"autoObserve":true}}`, "lwm2m=1.1")
	c.sequence = 40
	c.play("notify 40000/0/1; submit read /40000/0/2")
	for _, action := range []replacement.Action{
		replacement.TakeOver, replacement.Retire, replacement.Complete, replacement.BeginUndo, replacement.Reinstate, replacement.GiveBack,
	} {
		c.handle(&ReplacementStep{Step: replacement.Step{Action: action, Other: replacement.Link{Device: 7, At: 1}}, Reply: func(error) {}})
		if action == replacement.Retire && (!isReplaced(c.e) || c.e.hasAlarms() || c.e.at.Active > 0 || c.e.at.isConnected()) {
			t.Errorf("the replaced device has the contact record %+v", c.e.at)
		}
	}
}

// playLostAddress lets an unencrypted device lose its address while an operation awaits its response.
func playLostAddress(t *testing.T) {
	w := &reporter{world: newWorld(t)}
	w.command("device", `CON POST mid=1 token=a1 path=rd query=ep=urn:dev:1&lwm2m=1.1 payload=</3/0>`)
	w.command("submit", "read /3/0/9")
	w.handle(&AddressTaken{Sign: wire.AddressSign(w.e.at.Path.Peer), At: w.now.Add(time.Second), Reply: func(error) {}})
	if !w.e.at.Displaced || w.e.task != nil {
		t.Errorf("the device is still asked:\n%s", w.out.String())
	}
}

func playDecodingAgain(t *testing.T) {
	m := newScriptedMeter(t)
	times := []int64{m.now.Add(-time.Hour).UnixMilli()}
	m.send(m.pack(1, m.now, time.Second))
	m.decodeOldest(times, 1)
	record := m.store.classes[wire.ClassPayload][0]
	kept, err := decoder.ParseKept(record.Key, record.Value)
	m.expectNoError(err)
	m.handle(&DecodedAgain{Key: record.Key, Result: m.logResult(kept.Payload, times, 2), Reply: m.expectNoError})
}
