package cli

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/internal/testkit/suite"
)

const (
	drainTime   = 30 * time.Second
	startTime   = 10 * time.Second
	minReady    = 30 * time.Second
	noticeDelay = 50 * time.Second // until Kubernetes notices a dead machine
)

// fakePod is a pod and its machine. The revision "crash" keeps crashing, and "typo" is never pulled.
type fakePod struct {
	uid                    int
	revision               string
	started, deleted, died time.Time
	catchingUp             bool // it runs, but is not ready
}

func (p *fakePod) runs() bool { return p.revision != "crash" && p.revision != "typo" }

func (p *fakePod) readyFor(d time.Duration) bool {
	return p.runs() && !p.catchingUp && p.deleted.IsZero() && time.Since(p.started) >= startTime+d &&
		(p.died.IsZero() || time.Since(p.died) < noticeDelay)
}

func (p *fakePod) serves() bool { return p.readyFor(0) && p.died.IsZero() }

// kubernetes plays the API server, the disruption budget, the StatefulSet controller with OnDelete,
// and the kubelets. It fails the test if a node is stopped while another does not serve.
type kubernetes struct {
	t  *testing.T
	mu sync.Mutex // guards what follows

	pods                 []*fakePod
	revision, strategy   string
	unobserved, refusing bool // the controller lags; the API server fails
	leaderless           bool // some shards have no leader
	surplus              int  // pods that a scale-down has not ended yet
	replaced             []int
}

func (k *kubernetes) count(is func(*fakePod) bool) (n int) {
	for _, p := range k.pods {
		if is(p) {
			n++
		}
	}
	return n
}

// RoundTrip answers for the API server and for the pods.
func (k *kubernetes) RoundTrip(r *http.Request) (*http.Response, error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	for i, p := range k.pods {
		if !p.deleted.IsZero() && p.died.IsZero() && time.Since(p.deleted) >= drainTime {
			k.pods[i] = &fakePod{uid: p.uid + 1, revision: k.revision, started: time.Now()}
		}
	}
	w := httptest.NewRecorder()
	var i int
	if _, err := fmt.Sscanf(r.URL.String(), "https://pod-%d:8443/readyz", &i); err == nil {
		if !k.pods[i].died.IsZero() {
			return nil, errors.New("no route to host")
		}
		if !k.pods[i].serves() || k.leaderless && r.URL.RawQuery == "" {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		return w.Result(), nil
	}
	_, notPod := fmt.Sscanf(r.URL.Path, "/api/v1/namespaces/iot/pods/db-%d", &i)
	switch {
	case k.refusing || r.Header.Get("Authorization") != "Bearer secret":
		http.Error(w, `{"message":"not for you"}`, http.StatusForbidden)
	case r.URL.Path == "/apis/apps/v1/namespaces/iot/statefulsets/db":
		fmt.Fprintf(w, `{"metadata":{"generation":2},"spec":{"replicas":%d,"updateStrategy":{"type":%q}},
			"status":{"observedGeneration":%d,"updateRevision":%q,"replicas":%d,"availableReplicas":%d}}`,
			len(k.pods), k.strategy, map[bool]int{true: 1, false: 2}[k.unobserved], k.revision, len(k.pods)+k.surplus,
			k.count(func(p *fakePod) bool { return p.readyFor(minReady) }))
	case notPod != nil || k.pods[i].uid > 0 && time.Since(k.pods[i].started) < pollInterval:
		w.WriteHeader(http.StatusNotFound) // the controller takes a moment to make the new pod
	case r.Method == http.MethodGet:
		k.writePod(w, i)
	default:
		w.WriteHeader(k.deletePod(r, i))
	}
	return w.Result(), nil
}

func (k *kubernetes) writePod(w http.ResponseWriter, i int) {
	p := k.pods[i]
	deleted, phase, state := "null", "Running", `{"running":{}}`
	if !p.deleted.IsZero() {
		deleted = `"2000-01-01T00:00:00Z"`
	}
	switch p.revision {
	case "crash":
		state = `{"waiting":{"reason":"CrashLoopBackOff"}}`
	case "typo":
		phase, state = "Pending", `{"waiting":{"reason":"ImagePullBackOff"}}`
	}
	fmt.Fprintf(w, `{"metadata":{"name":"db-%d","uid":"%d","deletionTimestamp":%s,"labels":{"controller-revision-hash":%q}},
		"spec":{"containers":[{"ports":[{"name":"https","containerPort":8443}],"readinessProbe":{"httpGet":{"scheme":"HTTPS","port":"https","path":"/readyz?partial=true"}}},{}]},
		"status":{"phase":%q,"podIP":"pod-%[1]d","conditions":[{"type":"Ready","status":%[6]q}],"containerStatuses":[{"state":%s}]}}`,
		i, p.uid, deleted, p.revision, phase, map[bool]string{true: "True", false: "False"}[p.readyFor(0)], state)
}

// deletePod is an eviction or a plain DELETE.
func (k *kubernetes) deletePod(r *http.Request, i int) (status int) {
	type options struct{ Preconditions struct{ UID string } }
	var body struct {
		options
		DeleteOptions options
	}
	p, evicts := k.pods[i], strings.HasSuffix(r.URL.Path, "/eviction")
	if json.NewDecoder(r.Body).Decode(&body) != nil || body.Preconditions.UID+body.DeleteOptions.Preconditions.UID != fmt.Sprint(p.uid) {
		return http.StatusConflict
	}
	if !p.deleted.IsZero() {
		return http.StatusOK
	}
	if evicts && k.count(func(o *fakePod) bool { return o != p && !o.readyFor(0) }) > 0 {
		return http.StatusTooManyRequests
	}
	if p.runs() && k.count(func(o *fakePod) bool { return o != p && !(o.serves() && o.readyFor(minReady)) }) > 0 {
		k.t.Errorf("pod %d is stopped while another is down or has just started", i)
	}
	p.deleted, k.replaced = time.Now(), append(k.replaced, i)
	return http.StatusCreated
}

// An act changes the world. Some time later, the pods replaced so far and the roller's last line are checked.
type act struct {
	change   func(*kubernetes)
	wait     time.Duration // ten minutes if zero
	replaced []int
	says     string
}

func TestRoller(t *testing.T) {
	suite.Integration(t)
	const finished = "pods are up to date and ready"
	upgrade := func(revision string) func(*kubernetes) { return func(k *kubernetes) { k.revision = revision } }
	allRun := func(revision string) func(*kubernetes) {
		return func(k *kubernetes) {
			k.revision = revision
			for _, p := range k.pods {
				p.revision = revision
			}
		}
	}
	for name, acts := range map[string][]act{
		"an upgrade": {
			{change: upgrade("old"), says: finished},
			{change: upgrade("new"), replaced: []int{2, 1, 0}, says: finished},
		},
		"a machine has just died": {
			{change: func(k *kubernetes) { k.revision, k.pods[0].died = "new", time.Now() }, wait: noticeDelay / 2, says: "health check of the pod db-0"},
			{change: upgrade("new"), replaced: []int{0}, says: "waiting for db-0"},
			{change: func(k *kubernetes) { k.pods[0].died = time.Time{} }, replaced: []int{0, 2, 1}, says: finished},
		},
		"a machine dies during the upgrade": {
			{change: upgrade("new"), wait: time.Minute, replaced: []int{2}, says: "minReadySeconds"},
			{change: func(k *kubernetes) { k.pods[2].died = time.Now() }, replaced: []int{2}, says: "waiting for db-2"},
		},
		"a node that is not ready may be needed for the majority": {
			{change: func(k *kubernetes) { k.revision, k.pods[0].catchingUp, k.pods[1].catchingUp = "new", true, true }, says: "waiting for db-1"},
			{change: func(k *kubernetes) { k.pods[0].catchingUp = false }, replaced: []int{1, 2, 0}, says: finished},
		},
		"all pods take traffic, but some shards have no leader": {
			{change: func(k *kubernetes) { k.revision, k.leaderless = "new", true }, says: "health check of the pod db-0"},
			{change: func(k *kubernetes) { k.leaderless = false }, replaced: []int{2, 1, 0}, says: finished},
		},
		"a bad image breaks one pod, and a rollback mends it": {
			{change: upgrade("crash"), replaced: []int{2}, says: "waiting for db-2"},
			{change: upgrade("old"), replaced: []int{2, 2}, says: finished},
		},
		"all pods crash": {
			{change: allRun("crash"), says: "waiting for db-2"},
			{change: upgrade("new"), replaced: []int{2, 1, 0}, says: finished},
		},
		"no pod has ever started": {
			{change: allRun("typo"), says: "waiting for db-2"},
			{change: upgrade("new"), replaced: []int{2, 1, 0}, says: finished},
		},
		"a second upgrade overtakes the first": {
			{change: upgrade("new"), wait: 80 * time.Second, replaced: []int{2, 1}, says: "waiting for db-1"},
			{change: upgrade("newer"), replaced: []int{2, 1, 2, 0}, says: finished},
		},
		"an upgrade adds a node": {
			{change: func(k *kubernetes) {
				k.revision, k.pods = "new", append(k.pods, &fakePod{revision: "new", catchingUp: true})
			}, says: "waiting for db-3"},
			{change: func(k *kubernetes) { k.pods[3].catchingUp = false }, replaced: []int{2, 1, 0}, says: finished},
		},
		"an upgrade removes a node": {
			{change: func(k *kubernetes) { k.revision, k.surplus = "new", 1 }, says: "surplus"},
		},
		"Kubernetes has not seen the upgrade": {
			{change: func(k *kubernetes) { k.unobserved = true }, says: "to process the change"},
		},
		"Kubernetes does the upgrade itself": {
			{change: func(k *kubernetes) { k.revision, k.strategy = "new", "RollingUpdate" }, says: "not OnDelete"},
		},
		"the API server refuses for a while": {
			{change: func(k *kubernetes) { k.revision, k.refusing = "new", true }, says: "403 Forbidden: not for you"},
			{change: func(k *kubernetes) { k.refusing = false }, replaced: []int{2, 1, 0}, says: finished},
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				k := &kubernetes{t: t, revision: "old", strategy: "OnDelete", pods: []*fakePod{{revision: "old"}, {revision: "old"}, {revision: "old"}}}
				var log strings.Builder
				r := startRoller(t, k, slog.NewTextHandler(&log, nil))
				startRoller(t, k, slog.DiscardHandler) // two run during each upgrade
				synctest.Wait()
				for i, a := range acts {
					k.mu.Lock()
					a.change(k)
					k.mu.Unlock()
					if a.wait == 0 {
						a.wait = 10 * time.Minute
					}
					<-time.After(a.wait)
					synctest.Wait()
					lines := strings.Split(strings.TrimSpace(log.String()), "\n")
					probe := httptest.NewRecorder()
					r.ServeHTTP(probe, nil)
					if !slices.Equal(k.replaced, a.replaced) || !strings.Contains(lines[len(lines)-1], a.says) || (probe.Code == http.StatusOK) != (a.says == finished) {
						t.Fatalf("act %d: replaced %v and answers %d, want %v and %q:\n%s", i, k.replaced, probe.Code, a.replaced, a.says, &log)
					}
				}
			})
		})
	}
}

func startRoller(t *testing.T, k *kubernetes, log slog.Handler) *Roller {
	token := filepath.Join(t.TempDir(), "token")
	if err := os.WriteFile(token, []byte("secret\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	network := &http.Client{Transport: k}
	r := &Roller{name: "db", probes: network, api: &kubernetesClient{http: network, server: "https://api", namespace: "iot", tokenFile: token}}
	go r.Run(t.Context(), slog.New(log))
	return r
}
