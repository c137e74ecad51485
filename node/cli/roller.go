package cli

import (
	"context"
	"crypto/tls"
	"fmt"
	"log/slog"
	"net/http"
	"sync/atomic"
	"time"

	"dormouse/internal/util/timing"
)

const (
	pollInterval = 2 * time.Second
	probeTimeout = 3 * time.Second
)

// A Roller performs rolling updates of one StatefulSet whose update strategy is OnDelete.
type Roller struct {
	name   string
	api    *kubernetesClient
	probes *http.Client
	done   atomic.Bool
}

// NewRoller returns a Roller for the named StatefulSet. address is the host and port of the Kubernetes API
// server, and account is the directory with the service account's token, ca.crt and namespace files.
func NewRoller(name, address, account string) (*Roller, error) {
	api, err := newClient(address, account)
	if err != nil {
		return nil, fmt.Errorf("cannot read the service account: %w", err)
	}
	// Like the kubelet's probes, these probes do not verify certificates. They carry no secrets.
	transport := &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}, DisableKeepAlives: true}
	return &Roller{name: name, api: api, probes: &http.Client{Transport: transport, Timeout: probeTimeout}}, nil
}

// Run replaces outdated pods until ctx is cancelled. It logs each change of its state, and retries
// after errors.
func (r *Roller) Run(ctx context.Context, log *slog.Logger) {
	var last string
	for {
		state, done, err := r.advance(ctx)
		if ctx.Err() != nil {
			return
		}
		r.done.Store(done)
		level := slog.LevelInfo
		if err != nil {
			state = err.Error()
			level = slog.LevelWarn
		}
		if state != last {
			log.Log(ctx, level, state)
			last = state
		}
		if !timing.Sleep(ctx, pollInterval) {
			return
		}
	}
}

// ServeHTTP serves the roller's readiness probe. It responds with 200 while all pods are up to date and
// ready, and with 503 otherwise. Helm does not wait for a StatefulSet with the OnDelete strategy, but
// it does wait for the roller to become ready.
func (r *Roller) ServeHTTP(w http.ResponseWriter, _ *http.Request) {
	if !r.done.Load() {
		http.Error(w, "not all pods are up to date and ready", http.StatusServiceUnavailable)
	}
}

// advance performs one step of the rolling update: it reads the StatefulSet and replaces at most one outdated
// pod. The result state describes what advance did or is waiting for. The result done is true if all pods are
// up to date and ready.
func (r *Roller) advance(ctx context.Context) (state string, done bool, err error) {
	set, pods, err := r.api.readWorkload(ctx, r.name)
	if err != nil {
		return "", false, err
	}
	next := planStep(set, pods)
	switch {
	case next.pod == nil:
		return next.reason, next.done, nil
	case next.stuck:
		// Delete the pod directly, because the disruption budget would reject an eviction while most
		// pods are down.
		err = r.api.deletePod(ctx, *next.pod)
	default:
		err = r.probeOthers(ctx, pods, *next.pod)
		if err == nil {
			err = r.api.evictPod(ctx, *next.pod)
		}
	}
	if err != nil {
		return "", false, fmt.Errorf("cannot replace %s yet: %w", next.pod.Metadata.Name, err)
	}
	return "replacing " + next.pod.Metadata.Name, false, nil
}

// probeOthers runs the readiness probes of all pods but the given one, and returns the first failure. It does
// not rely on the status in Kubernetes, which lists the pods of a failed machine as ready for almost a
// minute.
func (r *Roller) probeOthers(ctx context.Context, pods []pod, except pod) error {
	for _, p := range pods {
		if p.Metadata.Name == except.Metadata.Name {
			continue
		}
		for _, url := range p.probeURLs() {
			if err := r.probe(ctx, url); err != nil {
				return fmt.Errorf("the health check of the pod %s failed: %w", p.Metadata.Name, err)
			}
		}
	}
	return nil
}

func (r *Roller) probe(ctx context.Context, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return err
	}
	response, err := r.probes.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("%s responded with %s", url, response.Status)
	}
	return nil
}
