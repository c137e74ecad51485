package app_test

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/provision"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/service/connector"
	nodefleet "dormouse/node/service/fleet"
)

// jobGate keeps the jobs of connector devices pending in TestPendingWorkSurvivesDisruptions, and counts their
// side effects. The jobs of a tenant run in order, so the first job waits at the gate and the others behind it.
type jobGate struct {
	opened chan struct{}
	open   func()

	mu      sync.Mutex
	effects map[string]int // by endpoint name
}

func newJobGate() *jobGate {
	g := &jobGate{opened: make(chan struct{}), effects: map[string]int{}}
	g.open = sync.OnceFunc(func() { close(g.opened) })
	return g
}

func (g *jobGate) install(o app.Options) app.Options {
	return o.WrappingJobDevices(func(d connector.Devices) connector.Devices { return gatedDevices{d, g} })
}

// pass waits until the gate is open, and counts one side effect on an endpoint.
func (g *jobGate) pass(ctx context.Context, endpoint string) error {
	select {
	case <-g.opened:
	case <-ctx.Done():
		return ctx.Err()
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.effects[endpoint]++
	return nil
}

func (g *jobGate) count(endpoint string) int {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.effects[endpoint]
}

type gatedDevices struct {
	connector.Devices
	gate *jobGate
}

func (d gatedDevices) Release(ctx context.Context, endpoint string, consent ...string) error {
	if err := d.gate.pass(ctx, endpoint); err != nil {
		return err
	}
	return d.Devices.Release(ctx, endpoint, consent...)
}

func (d gatedDevices) RegisterAs(ctx context.Context, device provision.Device, details provision.Details, call nodefleet.Call, consent ...string) (ids.Object, error) {
	if err := d.gate.pass(ctx, device.Endpoint); err != nil {
		return 0, err
	}
	return d.Devices.RegisterAs(ctx, device, details, call, consent...)
}

// followJob makes the work end with an operation of the seller's connector device that acts on an endpoint.
func (w *pendingWork) followJob(operation, endpoint string) {
	s, path := w.scene, platform.OperationsPath+"/"+operation
	w.runs = func(caller) int { return s.jobs.count(endpoint) }
	w.ended = func(c caller) error {
		raw := s.as(seller).do(http.MethodGet, path, "")
		switch op := must[platform.Operation](c.t)(platform.ParseOperation(raw)); {
		case op.Status == platform.Successful && w.runs(c) > 0:
		case op.Status == platform.Failed && s.failure != "" && strings.Contains(op.Failure, s.failure):
		default:
			return fmt.Errorf("it has run %d times, and the operation is %s", w.runs(c), raw)
		}
		return nil
	}
}

func queueConnectorCommand(s *pendingScene, w *pendingWork) {
	s.as(seller).post(registrations, `{"endpointId":"retired","securityMode":"NO_SEC"}`)
	var device string
	check(s.t, apptest.Eventually(func() error {
		list := s.as(seller).list(platform.ObjectsPath, "&fragmentType=com_cumulocity_model_Agent")
		if len(list) != 1 {
			return fmt.Errorf("the tenant has %d connector devices", len(list))
		}
		device = idOf(list[0])
		return nil
	}))
	w.followJob(s.submit(device, `"c8y_Command":{"text":"cleanupClusterTenantObjectsForEndpoint retired"}`), "retired")
}

func queueImport(s *pendingScene, w *pendingWork) {
	w.followJob(s.as(seller).post(bulkPath, "ID;securityMode\nimported;NO_SEC\n"), "imported")
}
