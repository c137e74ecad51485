package app_test

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/cockroachdb/pebble/v2/vfs"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/node/service/telemetry"
)

// A disruption happens to a node while the work of all rows is pending.
type disruption struct {
	name  string
	apply func(*pendingScene)
	// failure is a text that an operation may fail with afterwards; "" if all must succeed.
	failure string
	// keepsRules is false if the seller's alarm rules stop covering the devices.
	keepsRules bool
}

var disruptions = []disruption{
	{name: "kill", apply: (*pendingScene).kill, keepsRules: true},
	{name: "restore", apply: (*pendingScene).restore, failure: "restored from", keepsRules: true},
	{name: "move", apply: (*pendingScene).moveAll},
	{name: "deletion and re-creation", apply: (*pendingScene).recreateAll},
	{name: "removal of definitions", apply: (*pendingScene).removeDefinitions, failure: "the package was deleted"},
}

// TestPendingWorkSurvivesDisruptions crosses each row of workRows with each disruption. The work must
// come to its end, or its tenant must find a record of the loss. No side effect may happen twice.
func TestPendingWorkSurvivesDisruptions(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, d := range disruptions {
		t.Run(d.name, func(t *testing.T) {
			t.Parallel()
			s := newPendingScene(t, d)
			d.apply(s)
			s.finishAll()
			for _, w := range s.work {
				if runs := w.runs(s.as(w.tenant)); runs > 1 && !w.repeatable || runs > 0 && w.dropped != "" && w.mustNotRun {
					t.Errorf("%s has run %d times", w.name, runs)
				}
			}
		})
	}
}

// pendingWork is the work of one row on one node.
type pendingWork struct {
	workRow
	scene  *pendingScene
	device *countingDevice
	tenant string
	// id is the managed object that is moved or deleted, and subject is the one that the work belongs to.
	id, subject   string
	staysInTenant bool   // the object is no LwM2M device, so it cannot be moved
	dropped       string // the count that the seller's record must have, if the disruption drops the work
	mustNotRun    bool   // if it is dropped

	wake  func()             // lets the work go on
	ended func(caller) error // returns nil once the work has ended as it should
	runs  func(caller) int   // counts its side effects
}

// followOperations makes the work end with the operations of its subject. effect is the request that carries them out.
func (w *pendingWork) followOperations(effect string) {
	w.mustNotRun = w.device.count(effect) == 0 && !w.repeatable
	w.runs = func(caller) int { return w.device.count(effect) }
	w.ended = func(c caller) error {
		list := c.list(platform.OperationsPath, "&deviceId="+w.subject)
		for _, raw := range list {
			switch op := must[platform.Operation](c.t)(platform.ParseOperation(raw)); {
			case op.Status == platform.Successful && w.runs(c) > 0:
			case op.Status == platform.Failed && w.scene.failure != "" && strings.Contains(op.Failure, w.scene.failure):
			default:
				return fmt.Errorf("it has run %d times, and the operation is %s", w.runs(c), raw)
			}
		}
		if len(list) == 0 {
			return errors.New("the operation is gone")
		}
		return nil
	}
}

// followReports makes the work end with an event or an alarm of its subject.
func (w *pendingWork) followReports(list, reportType string) {
	w.runs = func(c caller) int { return len(c.list(list, "&source="+w.subject+"&type="+reportType)) }
	w.ended = func(c caller) error {
		if w.runs(c) == 0 {
			return fmt.Errorf("%s has no %s", list, reportType)
		}
		return nil
	}
}

// pendingScene is a node on which the seller has pending work of each row.
type pendingScene struct {
	disruption
	t      *testing.T
	node   node
	config config.Config
	disk   *vfs.MemFS

	work        []*pendingWork
	file        string   // the URL of the package of all updates
	definitions []string // the paths of what the rows have defined, in the order of their removal

	jobs *jobGate

	decoderURL     string
	decoderCalled  chan struct{} // is closed at the first call of the slow decoder
	releaseDecoder func()        // lets the slow decoder respond
}

func newPendingScene(t *testing.T, d disruption) *pendingScene {
	s := &pendingScene{disruption: d, t: t, config: settings(t.TempDir()), disk: vfs.NewCrashableMem(), jobs: newJobGate()}
	s.config.Shards, s.config.CoAP, s.config.FirmwareProbation = 2, standing(t)[:1], 0
	s.serveDecoders()
	s.node = start(t, s.config, s.jobs.install(on(s.disk)))
	for _, tenant := range []string{seller, buyer} {
		s.as("management").post("/tenant/tenants", `{"id":%q}`, tenant)
	}
	s.file = platform.BinariesPath + "/" + path.Base(must[string](t)(s.as(seller).api.UploadFile([]byte("an image"))))
	s.definitions = []string{s.file}
	for i, row := range workRows {
		w := &pendingWork{workRow: row, scene: s, tenant: seller, runs: func(caller) int { return 0 }}
		w.device = newCountingDevice(t, s.node, fmt.Sprint("device-", i), cmp.Or(row.links, plainLinks))
		w.id = s.addDevice(w)
		w.subject, w.wake = w.id, w.device.wake
		w.device.register()
		w.device.send(`[{"n":"/3/0/3","vs":"1.0"}]`)
		row.queue(s, w)
		s.work = append(s.work, w)
	}
	return s
}

func (s *pendingScene) as(tenant string) caller {
	return caller{s.t, s.node.api.As(tenant+"/"+boss, apptest.AdminPassword)}
}

func (s *pendingScene) addDevice(w *pendingWork) string {
	return s.as(seller).post(registrations, `{"endpointId":%q,"securityMode":"NO_SEC"}`, w.device.name)
}

func (s *pendingScene) submit(device, fields string) string {
	s.t.Helper()
	return s.as(seller).post(platform.OperationsPath, `{"deviceId":%q,%s}`, device, strings.ReplaceAll(fields, "FILE", s.file))
}

// serveDecoders starts the decoder services "rejecting" and "slow".
func (s *pendingScene) serveDecoders() {
	released := make(chan struct{})
	s.decoderCalled, s.releaseDecoder = make(chan struct{}), sync.OnceFunc(func() { close(released) })
	noteCall := sync.OnceFunc(func() { close(s.decoderCalled) })
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		if strings.Contains(r.URL.Path, "rejecting") {
			fmt.Fprint(w, `{"success":false,"message":"no"}`)
			return
		}
		noteCall()
		<-released
		fmt.Fprint(w, `{"success":true,"events":[{"type":"decoded","text":"once"}]}`)
	}))
	s.decoderURL = server.URL
	s.t.Cleanup(func() {
		s.releaseDecoder()
		server.Close()
	})
}

// mapToDecoder sends a resource of object 3 to one of the decoder services.
func (s *pendingScene) mapToDecoder(name string, resource int) {
	mapping := fmt.Sprint(api.ProtocolsPath, "/3/resources/", resource)
	s.as(seller).post(api.DecodersPath, `{"name":%q,"url":"%s/%[1]s","timeout":60}`, name, s.decoderURL)
	s.as(seller).do(http.MethodPut, mapping, `{"customActions":[{"decoder":"`+name+`"}]}`)
	s.definitions = append(s.definitions, mapping, api.DecodersPath+"/"+name)
}

func (s *pendingScene) stop() {
	s.node.api.Close() // else the node waits for connections without a request
	check(s.t, s.node.Stop())
}

// kill continues with what a loss of power leaves on the disk.
func (s *pendingScene) kill() {
	left := s.disk.CrashClone(vfs.CrashCloneCfg{})
	s.stop()
	s.node = start(s.t, s.config, s.jobs.install(on(left)))
}

// restore makes a backup, lets all work come to its end, and then continues from the backup.
func (s *pendingScene) restore() {
	run, file := typed(s.t, s.node), filepath.Join(s.t.TempDir(), "backup.tar")
	run(cli.Done, "", "backup", file, "--seal-key-file", copySealKey(s.t, s.config.Data))
	s.finishAll()
	s.stop()
	s.config.SealKeyFile, s.config.Data = filepath.Join(s.config.Data, "seal.key"), s.t.TempDir()
	run(cli.Done, "", "restore", file, "--data", s.config.Data, "--seal-key-file", s.config.SealKeyFile)
	s.node = start(s.t, s.config, s.jobs.install(app.Options{}))
}

func (s *pendingScene) moveAll() {
	for _, w := range s.work {
		if !w.staysInTenant {
			s.as(seller).do("POST", platform.DevicesPath+"/"+w.id+"/move", `{"tenant":"`+buyer+`"}`, platform.ConfirmHeader, "discard-payloads")
			w.tenant, w.dropped = buyer, w.onMove
		}
	}
}

func (s *pendingScene) recreateAll() {
	for _, w := range s.work {
		s.as(seller).do(http.MethodDelete, platform.ObjectsPath+"/"+w.id, "")
		if !w.staysInTenant {
			s.addDevice(w)
		}
		w.dropped = w.onDelete
	}
}

func (s *pendingScene) removeDefinitions() {
	for _, definition := range s.definitions {
		s.as(seller).do(http.MethodDelete, definition, "", platform.ConfirmHeader, "discard-payloads,stop-updates")
	}
}

// finishAll wakes all devices, and waits until each piece of work has ended or is reported as dropped.
func (s *pendingScene) finishAll() {
	s.releaseDecoder()
	s.jobs.open()
	for _, w := range s.work {
		w.wake()
	}
	open, checkedIn := slices.Clone(s.work), time.Now()
	check(s.t, apptest.Eventually(func() error {
		var faults []error
		checksIn := time.Since(checkedIn) > 500*time.Millisecond
		if checksIn {
			checkedIn = time.Now()
		}
		open = slices.DeleteFunc(open, func(w *pendingWork) bool {
			err := s.outcome(w)
			if err != nil {
				if faults = append(faults, fmt.Errorf("%s: %w", w.name, err)); checksIn {
					w.device.checkIn()
				}
			}
			return err == nil
		})
		return errors.Join(faults...)
	}))
	// Operations run in order, so a repeat that is still queued shows before this command ends.
	for _, w := range s.work {
		if !w.staysInTenant {
			c := s.as(w.tenant)
			last := platform.OperationsPath + "/" + c.post(platform.OperationsPath, `{"deviceId":%q,"c8y_Command":{"text":"read /3/0/3"}}`, w.id)
			c.await(last, `"status":"SUCCESSFUL"`)
		}
	}
}

// outcome returns nil once the work has ended, or the seller has been told that it was dropped.
func (s *pendingScene) outcome(w *pendingWork) error {
	if w.dropped == "" {
		return w.ended(s.as(w.tenant))
	}
	for _, raw := range s.as(seller).list(platform.EventsPath, "&type="+telemetry.DroppedEvent) {
		var event struct {
			Note map[string]any `json:"dormouse_WorkDropped"`
		}
		if check(s.t, json.Unmarshal(raw, &event)); event.Note["deviceId"] == w.subject && event.Note[w.dropped] == 1.0 {
			return nil
		}
	}
	return fmt.Errorf("the tenant is not told that the device has lost its %s", w.dropped)
}
