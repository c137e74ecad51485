package roller

import (
	"bytes"
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"
)

const (
	apiTimeout = 10 * time.Second
	maxAnswer  = 4 << 20 // bytes; etcd stores no larger object
)

var errNotFound = errors.New("roller: not found")

// client calls the API server of Kubernetes as a service account.
type client struct {
	http                         *http.Client
	server, namespace, tokenFile string
}

// newClient reads the files ca.crt and namespace of the directory account.
func newClient(address, account string) (*client, error) {
	ca, err := os.ReadFile(filepath.Join(account, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("ca.crt in %s has no certificate", account)
	}
	namespace, err := os.ReadFile(filepath.Join(account, "namespace"))
	if err != nil {
		return nil, err
	}
	return &client{
		http:   &http.Client{Timeout: apiTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		server: "https://" + address, namespace: strings.TrimSpace(string(namespace)), tokenFile: filepath.Join(account, "token"),
	}, nil
}

// readWorkload returns the StatefulSet and a pod for each replica. A missing pod has only its name.
func (c *client) readWorkload(ctx context.Context, name string) (set statefulSet, pods []pod, err error) {
	if err := c.call(ctx, http.MethodGet, "/apis/apps/v1/namespaces/"+c.namespace+"/statefulsets/"+name, nil, &set); err != nil {
		return set, nil, fmt.Errorf("reading the StatefulSet %s: %w", name, err)
	}
	for i := range set.Spec.Replicas {
		p := pod{Metadata: metadata{Name: fmt.Sprint(name, "-", i)}}
		if err := c.call(ctx, http.MethodGet, c.podPath(p), nil, &p); err != nil && !errors.Is(err, errNotFound) {
			return set, nil, fmt.Errorf("reading the pod %s: %w", p.Metadata.Name, err)
		}
		pods = append(pods, p)
	}
	return set, pods, nil
}

// evictPod deletes a pod if the disruption budget allows it. It never deletes a newer pod of that name.
func (c *client) evictPod(ctx context.Context, p pod) error {
	return c.call(ctx, http.MethodPost, c.podPath(p)+"/eviction", map[string]any{
		"apiVersion": "policy/v1", "kind": "Eviction", "metadata": map[string]string{"name": p.Metadata.Name},
		"deleteOptions": map[string]any{"preconditions": map[string]string{"uid": p.Metadata.UID}},
	}, nil)
}

// deletePod ignores the disruption budget, but fails if the pod has changed since it was read.
func (c *client) deletePod(ctx context.Context, p pod) error {
	return c.call(ctx, http.MethodDelete, c.podPath(p), map[string]any{
		"preconditions": map[string]string{"uid": p.Metadata.UID, "resourceVersion": p.Metadata.ResourceVersion},
	}, nil)
}

func (c *client) podPath(p pod) string {
	return "/api/v1/namespaces/" + c.namespace + "/pods/" + p.Metadata.Name
}

// call sends body and decodes the answer into result. Either may be nil.
func (c *client) call(ctx context.Context, method, path string, body map[string]any, result any) error {
	token, err := os.ReadFile(c.tokenFile) // the kubelet renews it
	if err != nil {
		return err
	}
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body) // it has only maps and strings
	}
	request, err := http.NewRequestWithContext(ctx, method, c.server+path, bytes.NewReader(payload))
	if err != nil {
		return err
	}
	request.Header.Set("Authorization", "Bearer "+strings.TrimSpace(string(token)))
	request.Header.Set("Content-Type", "application/json")
	response, err := c.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	answer, err := io.ReadAll(io.LimitReader(response.Body, maxAnswer))
	switch {
	case err != nil:
		return err
	case response.StatusCode == http.StatusNotFound:
		return errNotFound
	case response.StatusCode >= http.StatusMultipleChoices:
		var status struct{ Message string }
		_ = json.Unmarshal(answer, &status) // a proxy's answer has no message
		return fmt.Errorf("%s: %s", response.Status, status.Message)
	case result == nil:
		return nil
	}
	return json.Unmarshal(answer, result)
}
