package admin_test

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/platform"
	"dormouse/node/admin"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/api/access/accesstest"
	"dormouse/node/service/fleet/fleettest"
)

func referencesTo(children ...string) string {
	return `{"references":[{"managedObject":{"id":"` + strings.Join(children, `"}},{"managedObject":{"id":"`) + `"}}]}`
}

// auditedAccess passes the activity and the subject of each audit entry to a channel.
type auditedAccess struct {
	accesstest.Everybody
	entries chan string
}

func (a auditedAccess) Record(_ context.Context, _ *access.Principal, r access.Record) error {
	a.entries <- r.Activity + " " + r.What
	return nil
}

func TestManyChildrenAreAuditedLikeSingleOnes(t *testing.T) {
	audit := auditedAccess{entries: make(chan string, 100)}
	w := newWorld(t, func(o *admin.Options) { o.Access = audit })
	path := platform.ObjectsPath + "/" + w.object("parent") + "/childAssets"
	a, b, stranger := w.object("a"), w.object("b"), w.object("stranger")
	w.want(201, "POST", path, referencesTo(a, b, a))
	w.want(204, "DELETE", path, referencesTo(a, stranger, a))
	w.want(404, "DELETE", platform.ObjectsPath+"/7/childAssets", referencesTo(b))

	var got []string
	for len(audit.entries) > 0 {
		if entry := <-audit.entries; strings.HasPrefix(entry, "child.") {
			got = append(got, entry)
		}
	}
	if want := []string{"child.added " + path, "child.added " + path, "child.removed " + path + "/" + a}; !slices.Equal(got, want) {
		t.Errorf("the audit log has %q, want %q", got, want)
	}
	if left := w.page(path, platform.ReferencesList).Items; len(left) != 1 {
		t.Errorf("%d children are left", len(left))
	}
}

func TestRepeatingARequestForManyMeasurements(t *testing.T) {
	node := fleettest.New(t)
	w := newWorldOn(t, node, func(o *admin.Options) { o.Telemetry = node.Telemetry })
	at := time.Now().UTC().Format(time.RFC3339)
	measurementOf := func(source string) string {
		return fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"t","t":{"T":{"value":1}}}`, source, at)
	}
	a, b := measurementOf(w.device("a")), measurementOf(w.object("b"))
	collection := `{"measurements":[` + a + "," + b + "]}"
	unknown := measurementOf("7")
	tooOld := strings.Replace(a, at, "1960-01-01T00:00:00Z", 1)
	deletion := platform.MeasurementsPath + "?dateFrom=" + at
	for i, step := range []struct {
		method, path, body, key string
		status, stored          int
	}{
		{"POST", platform.MeasurementsPath, collection, "", 201, 2},
		{"POST", platform.MeasurementsPath, collection, "", 201, 2},
		{"POST", platform.MeasurementsPath, a, "", 201, 3},
		{"POST", platform.MeasurementsPath, unknown, "single", 422, 3}, // a rejected request does not use up its key
		{"POST", platform.MeasurementsPath, tooOld, "single", 422, 3},
		{"POST", platform.MeasurementsPath, a, "single", 201, 4},
		{"POST", platform.MeasurementsPath, a, "single", 201, 4},
		{"POST", platform.MeasurementsPath, b, "single", 422, 4},
		{"DELETE", deletion + "&source=7", "", "deletion", 404, 4},
		{"DELETE", deletion, "", "deletion", 204, 0},
		{"POST", platform.MeasurementsPath, `{"measurements":[` + a + "," + unknown + "]}", "both", 422, 0},
		{"POST", platform.MeasurementsPath, collection, "both", 201, 2},
		{"POST", platform.MeasurementsPath, collection, "both", 201, 2},
		{"DELETE", deletion, "", "deletion", 204, 2},
		{"DELETE", deletion + "&type=t", "", "deletion", 422, 2},
	} {
		var headers []string
		if step.key != "" {
			headers = append(headers, "Idempotency-Key: "+step.key)
		}
		w.want(step.status, step.method, step.path, step.body, headers...)
		if stored := w.page(platform.MeasurementsPath, platform.MeasurementsList).Items; len(stored) != step.stored {
			t.Fatalf("after step %d, %d measurements are stored, want %d", i, len(stored), step.stored)
		}
	}
}

func TestARejectedChangeOfManyItemsDoesNotUseUpItsKey(t *testing.T) {
	w := newWorld(t)
	parent, a, b := w.object("parent"), w.object("a"), w.object("b")
	path := platform.ObjectsPath + "/" + parent + "/childAssets"
	const key = "Idempotency-Key: children"
	w.want(404, "POST", path, referencesTo(a, "7"), key)
	w.want(409, "POST", path, referencesTo(a, parent), key)
	w.want(201, "POST", path, referencesTo(a), key)
	w.want(422, "POST", path, referencesTo(b), key)
	w.want(422, "POST", path, referencesTo(b), key) // the rejection of another body has not released the key
	if children := w.page(path, platform.ReferencesList).Items; len(children) != 1 {
		t.Errorf("the parent has %d children, want 1", len(children))
	}
}

// failingDeletions fails the deletions of measurements with the type "late" after they have had their effect, and those
// with the type "early" before that. Each failure is the next error of a channel.
type failingDeletions struct {
	api.Telemetry
	failures chan error
}

func (d failingDeletions) DeleteMeasurements(ctx context.Context, f api.MeasurementFilter) error {
	switch f.Type {
	case "early":
		return <-d.failures
	case "late":
		return cmp.Or(d.Telemetry.DeleteMeasurements(ctx, f), <-d.failures)
	}
	return d.Telemetry.DeleteMeasurements(ctx, f)
}

func TestAKeyIsFreedOnlyIfNoAttemptMayHaveChangedAnything(t *testing.T) {
	for name, c := range map[string]struct {
		kind      string
		failures  []error
		corrected int // the status of another request with the same key
	}{
		"rejected at once":               {"early", []error{api.ErrLimit}, 204},
		"rejected at once, twice":        {"early", []error{api.ErrLimit, api.ErrLimit}, 204},
		"rejected midway":                {"late", []error{api.ErrLimit}, 422},
		"interrupted, and then rejected": {"early", []error{api.ErrUnknown, api.ErrLimit}, 422},
	} {
		t.Run(name, func(t *testing.T) {
			node, failures := fleettest.New(t), make(chan error, 1)
			w := newWorldOn(t, node, func(o *admin.Options) {
				o.Telemetry = func(tenant string) api.Telemetry { return failingDeletions{node.Telemetry(tenant), failures} }
			})
			const key = "Idempotency-Key: cleanup"
			deletion := platform.MeasurementsPath + "?source=" + w.device("a")
			for _, err := range c.failures {
				failures <- err
				verdict, _ := api.Judge(err)
				w.want(verdict.Status, "DELETE", deletion+"&type="+c.kind, "", key)
			}
			w.want(c.corrected, "DELETE", deletion, "", key)
		})
	}
}

func TestSearchingForExternalIDsOmitsUnknownAndRepeatedOnes(t *testing.T) {
	w := newWorld(t)
	id := w.device("meter-1")
	const known, unknown = `{"type":"c8y_Serial","externalId":"meter-1"}`, `{"type":"c8y_Serial","externalId":"nobody"}`
	found := w.want(200, "POST", platform.IdentitySearchPath, `{"externalIds":[`+unknown+","+known+","+known+"]}").body
	if strings.Count(found, `"id":"`+id+`"`) != 1 || strings.Contains(found, "nobody") {
		t.Error(found)
	}
	w.want(413, "POST", platform.IdentitySearchPath, `{"externalIds":[`+strings.Repeat(known+",", platform.MaxPageSize)+known+"]}")
}

func TestAnExportHasARepeatedSourceOnce(t *testing.T) {
	node := fleettest.New(t)
	w := newWorldOn(t, node, func(o *admin.Options) { o.Telemetry = node.Telemetry })
	a, b := w.device("a"), w.device("b")
	for _, source := range []string{a, b} {
		w.want(201, "POST", platform.MeasurementsPath,
			fmt.Sprintf(`{"source":{"id":%q},"time":%q,"type":"t","t":{"T":{"value":1}}}`, source, time.Now().UTC().Format(time.RFC3339)))
	}
	file := w.want(200, "GET", platform.MeasurementsPath+"/export?format=jsonl&sources="+b+","+a+","+b, "").body
	var sources []string
	for line := range strings.Lines(file) {
		var m struct{ Source struct{ ID string } }
		if err := json.Unmarshal([]byte(line), &m); err != nil {
			t.Fatal(err)
		}
		sources = append(sources, m.Source.ID)
	}
	if want := []string{b, a}; !slices.Equal(sources, want) {
		t.Errorf("the export has the sources %v, want %v", sources, want)
	}
}
