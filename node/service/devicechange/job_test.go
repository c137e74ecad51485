package devicechange_test

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/devicechange"
	"dormouse/node/service/fleet/fleettest"
)

// meters is a tenant whose devices have the IDs 1 to its size.
type meters struct {
	devicechange.Fleet
	devicechange.Router
	size int

	mu         sync.Mutex
	suspended  map[ids.Object]bool
	entries    map[string]int
	fail       func(ids.Object) error
	stopping   chan struct{}
	auditFault error // makes Record fail
	unrecorded int64

	requested    map[string]bool // the IDs that the entries of RecordFirst name
	requestFault error           // makes RecordFirst fail
}

func newMeters(size int) *meters {
	return &meters{
		size: size, suspended: map[ids.Object]bool{}, entries: map[string]int{}, requested: map[string]bool{},
		fail: func(ids.Object) error { return nil },
	}
}

func (m *meters) ReadForChange(_ context.Context, id ids.Object) (devicechange.Device, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	return devicechange.Device{ID: id, Endpoint: fmt.Sprint("meter-", uint64(id)), IsSuspended: m.suspended[id]}, nil
}

func (m *meters) RecordFirst(records []access.Record) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.requestFault != nil {
		return m.requestFault
	}
	for _, r := range records {
		var entry struct{ Devices []struct{ ID string } }
		if err := json.Unmarshal(access.Shown(r.After), &entry); err != nil {
			return err
		}
		for _, d := range entry.Devices {
			m.requested[d.ID] = true
		}
	}
	return nil
}

func (m *meters) Record(r access.Record) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.auditFault != nil {
		m.unrecorded++
		return
	}
	m.entries[r.What]++
}

func (m *meters) Unrecorded() (int64, error) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.unrecorded == 0 {
		return 0, nil
	}
	return m.unrecorded, m.auditFault
}

// PlanDeletion finds one replaced device in each part.
func (m *meters) PlanDeletion(devices []ids.Object) (api.Plan, devicechange.Apply, error) {
	effect := platform.Effect{Code: api.DeleteDevices, Message: "This deletes 1 replaced device.", Devices: []string{devices[0].String()}}
	return api.Plan{Effects: []platform.Effect{effect}}, func(_ context.Context, id ids.Object, _ api.Consent) error {
		if id < devices[0] || id > devices[len(devices)-1] {
			return api.Refuse(api.ErrConflict, "The device belongs to another part.")
		}
		return nil
	}, nil
}

type inventory struct {
	api.Backend
	m *meters
}

func (i inventory) Suspend(ctx context.Context, id ids.Object, isSuspended bool) error {
	i.m.mu.Lock()
	defer i.m.mu.Unlock()
	err := i.m.fail(id)
	i.m.suspended[id] = isSuspended && err == nil
	if err == nil {
		return ctx.Err()
	}
	return err
}

func (m *meters) plan(t *testing.T, c *devicechange.Change) *devicechange.Job {
	t.Helper()
	r := &devicechange.Request{Door: fleettest.New(t).Door, Fleet: m, Router: m, Inventory: inventory{m: m}, DeviceTimeout: time.Hour, Stopping: m.stopping}
	job, err := c.Plan(t.Context(), r, func() (*api.DeviceSet, error) {
		var all []ids.Object
		for id := range ids.Object(m.size) {
			all = append(all, id+1)
		}
		return api.NewDeviceSet(all), nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return job
}

func ignore(devicechange.Event) {}

func TestRepeatingAnInterruptedChangeCompletesIt(t *testing.T) {
	m := newMeters(3000)
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	m.fail = func(ids.Object) error {
		if len(m.suspended) == 1000 { // a certain device could be overtaken by all others
			cancel()
		}
		return nil
	}
	report, err := m.plan(t, devicechange.Suspend).Apply(ctx, nil, ignore)
	done := len(m.suspended)
	if report != nil || err == nil || !strings.Contains(err.Error(), fmt.Sprintf("interrupted with %d devices left", m.size-done)) {
		t.Fatalf("after %d devices, the result is %+v, %v", done, report, err)
	}
	if len(m.entries) != done {
		t.Errorf("%d changes have %d audit entries", done, len(m.entries))
	}
	report, err = m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
	if err != nil || report.Changed != int64(m.size-done) || report.Remaining != 0 || len(m.entries) != m.size {
		t.Errorf("the repetition has the result %+v, %v, and there are %d entries", report, err, len(m.entries))
	}
	for what, n := range m.entries {
		if n != 1 {
			t.Fatalf("%s has %d entries", what, n)
		}
	}
}

func TestAStopEndsAChangeWithAllItsAuditEntries(t *testing.T) {
	m := newMeters(3000)
	m.stopping = make(chan struct{})
	m.fail = func(id ids.Object) error {
		if len(m.suspended) == 1000 {
			close(m.stopping)
		}
		return nil
	}
	_, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
	if err == nil || !strings.Contains(err.Error(), "The node is stopping") || len(m.entries) != len(m.suspended) {
		t.Errorf("%d changes have %d audit entries, and the result is %v", len(m.suspended), len(m.entries), err)
	}
}

func TestACrashBetweenAChangeAndItsEntryLeavesTheRequestInTheLog(t *testing.T) {
	for _, changesBeforeCrash := range []int{0, 4999, 5000} {
		m := newMeters(11_000)
		m.fail = func(ids.Object) error {
			if len(m.suspended) == changesBeforeCrash { // this change is committed, but nothing reaches the log any more
				m.auditFault = api.ErrBusy
				m.requestFault = api.ErrBusy
			}
			return nil
		}
		_, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
		if err == nil || len(m.entries) >= len(m.suspended) {
			t.Fatalf("%d changes have %d audit entries, and the result is %v", len(m.suspended), len(m.entries), err)
		}
		for id := range m.suspended {
			if !m.requested[id.String()] {
				t.Fatalf("after a crash at change %d, no entry names the changed device %s", changesBeforeCrash, id)
			}
		}
	}
}

func TestNoDeviceChangesUnlessTheRequestIsRecorded(t *testing.T) {
	m := newMeters(100)
	m.requestFault = api.ErrBusy
	_, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
	if err == nil || len(m.suspended) > 0 {
		t.Errorf("%d devices were changed, with the result %v", len(m.suspended), err)
	}
}

func TestAChangeWithoutAuditEntriesIsNoSuccess(t *testing.T) {
	for fault, goesOn := range map[error]bool{api.ErrBusy: false, api.ErrFull: true} {
		m := newMeters(3000)
		m.auditFault = fault
		_, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
		done := len(m.suspended)
		if err == nil || !strings.Contains(err.Error(), fmt.Sprintf("may lack %d change", done)) || (done == m.size) != goesOn {
			t.Errorf("%v: after %d devices, the result is %v", fault, done, err)
		}
	}
}

func TestFailuresAreNamedAndStopNoOtherDevice(t *testing.T) {
	m := newMeters(1000)
	m.fail = func(id ids.Object) error {
		if id%5 == 0 {
			return api.Refuse(api.ErrConflict, "It is stuck.")
		}
		return nil
	}
	named := map[string]string{}
	report, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, func(e devicechange.Event) {
		if e.Failure != nil {
			named[e.Failure.Endpoint] = e.Failure.Message
		}
	})
	if err != nil || report.Progress != (devicechange.Progress{Changed: 800, Failed: 200}) || len(report.Failures) != devicechange.MaxFailures {
		t.Fatalf("the result is %+v, %v", report, err)
	}
	if len(named) != 200 || named["meter-35"] != "It is stuck." || len(m.entries) != 800 {
		t.Errorf("the failures are %v, and there are %d audit entries", named, len(m.entries))
	}
}

func TestALastingOutageEndsAChange(t *testing.T) {
	m := newMeters(10_000)
	m.fail = func(ids.Object) error { return api.ErrBusy }
	_, err := m.plan(t, devicechange.Suspend).Apply(t.Context(), nil, ignore)
	if err == nil || len(m.suspended) > m.size/2 {
		t.Errorf("%d devices were tried, with the result %v", len(m.suspended), err)
	}
}

func TestALargePlanIsShortAndCoversEveryDevice(t *testing.T) {
	job := newMeters(45_000).plan(t, devicechange.Remove)
	shown := job.Plan.Show(api.PlanRequest{})
	if shown.TargetCount != 45_000 || len(job.Plan.Targets) > 100 || len(shown.Effects) != 2 || shown.Effects[1].Counts["devices"] != 9 {
		t.Errorf("the plan has %d targets and the effects %+v", shown.TargetCount, shown.Effects)
	}
	if newMeters(45_001).plan(t, devicechange.Remove).Plan.Show(api.PlanRequest{}).Token == shown.Token {
		t.Error("the token does not depend on the last device")
	}
	report, err := job.Apply(t.Context(), nil, ignore)
	if err != nil || report.Progress != (devicechange.Progress{Changed: 45_000}) {
		t.Errorf("the result is %+v, %v", report, err)
	}
}

func TestATruncatedResponseNeverLooksComplete(t *testing.T) {
	var response bytes.Buffer
	for _, e := range []devicechange.Event{{Plan: []string{"Suspend 1 device: a."}}, {Progress: &devicechange.Progress{Changed: 1}}, {Report: &devicechange.Report{Changed: 1}}} {
		if err := json.NewEncoder(&response).Encode(e); err != nil {
			t.Fatal(err)
		}
	}
	whole := bytes.TrimSpace(response.Bytes())
	for n := range len(whole) + 1 {
		_, err := devicechange.ReadEvents(bytes.NewReader(whole[:n]), func(*devicechange.Event) {})
		if (err == nil) != (n == len(whole)) {
			t.Errorf("%q: %v", whole[:n], err)
		}
	}
}
