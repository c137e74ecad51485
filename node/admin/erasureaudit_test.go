package admin_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/coverage"
	"dormouse/node/service/erasure"
)

// erasureSteps is an audit log and a backend that note the steps of a request in their order.
type erasureSteps struct {
	accesstest.Everybody
	auditErr, eraseErr error
	steps              []string
}

func (s *erasureSteps) RecordFirst(_ context.Context, _ *access.Principal, records []access.Record) error {
	s.steps = append(s.steps, "commit "+records[0].Activity)
	return s.auditErr
}

func (s *erasureSteps) Record(_ context.Context, _ *access.Principal, r access.Record) error {
	s.steps = append(s.steps, r.Activity)
	return nil
}

func (s *erasureSteps) erase(ctx context.Context) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	s.steps = append(s.steps, "erase")
	return s.eraseErr
}

var oneErasure = []api.ErasureEntry{{Device: 7}}

type steppedEraser struct {
	nothingErased
	*erasureSteps
}

func (e steppedEraser) Apply(ctx context.Context, _ *erasure.Plan, audit api.ErasureAuditor) (api.ErasureResult, error) {
	return api.ErasureResult{}, audit(ctx, oneErasure, e.erase)
}

func (e steppedEraser) Repeat(ctx context.Context, _ *erasure.Repetition, audit api.ErasureAuditor) (api.RepeatedErasures, error) {
	return api.RepeatedErasures{}, audit(ctx, oneErasure, e.erase)
}

type steppedBackend struct {
	api.Backend
	steps *erasureSteps
}

func (b steppedBackend) MoveDevice(ctx context.Context, _ ids.Object, _ string) error {
	return b.steps.erase(ctx)
}

func (b steppedBackend) Invalidate(ctx context.Context, _ ids.Object) error {
	return b.steps.erase(ctx)
}

type erasingMoves struct{ coverage.API }

func (erasingMoves) PlanMove(_ context.Context, devices []ids.Object, _ string) (coverage.MovePlan, error) {
	return coverage.MovePlan{Erasures: map[ids.Object][]api.ErasureEntry{devices[0]: oneErasure}}, nil
}

// post sends a request whose client has already disconnected, and returns its status. "ID" in the path stands for a device.
func (s *erasureSteps) post(t *testing.T, path, body string) int {
	var options admin.Options
	w := newWorld(t, func(o *admin.Options) { options = *o })
	path = strings.Replace(path, "ID", w.device("meter"), 1)
	backend := options.Backend
	options.Access = s
	options.Coverage = erasingMoves{}
	options.Backend = func(tenant string) api.Backend { return steppedBackend{backend(tenant), s} }
	options.Routes = []admin.RouteSet{admin.ErasureRoutes(func(string) admin.Eraser { return steppedEraser{erasureSteps: s} })}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	r := httptest.NewRequestWithContext(ctx, http.MethodPost, "http://localhost"+path, strings.NewReader(body))
	r.Header.Set("Content-Type", "application/json")
	response := httptest.NewRecorder()
	admin.NewHandler(options).ServeHTTP(response, r)
	return response.Code
}

func TestAnErasureBeginsOnlyAfterItsAuditEntry(t *testing.T) {
	const commit, failed = "commit device.erased", "device.erasureFailed"
	for _, request := range []struct {
		path, body string
		summary    []string
	}{
		{platform.DevicesPath + "/ID/erasure", `{"until":"2020-10-14T00:00:00Z"}`, nil},
		{platform.DevicesPath + "/ID/move", `{"tenant":"water"}`, []string{"device.moved"}},
		{api.ErasuresPath, `{"erasures":[]}`, []string{"erasures.repeated"}},
	} {
		for _, c := range []struct {
			given  erasureSteps
			status int
			want   []string
		}{
			{erasureSteps{}, http.StatusOK, append([]string{commit, "erase"}, request.summary...)},
			{erasureSteps{auditErr: api.ErrUnknown}, http.StatusServiceUnavailable, []string{commit, failed}},
			{erasureSteps{eraseErr: api.ErrConflict}, http.StatusConflict, []string{commit, "erase", failed}},
		} {
			status := c.given.post(t, request.path, request.body)
			if status != c.status || !slices.Equal(c.given.steps, c.want) {
				t.Errorf("%s: status %d after %q, want %d after %q", request.path, status, c.given.steps, c.status, c.want)
			}
		}
	}
}

func TestAnAuditedChangeOutlivesItsClient(t *testing.T) {
	var s erasureSteps
	s.post(t, platform.DevicesPath+"/ID/invalidate", "")
	if want := []string{"erase", "device.invalidated"}; !slices.Equal(s.steps, want) {
		t.Errorf("the steps are %q, want %q", s.steps, want)
	}
}
