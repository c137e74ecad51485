package cli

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

var errNotFound = errors.New("the requested object does not exist in Kubernetes")

// kubernetesClient calls the Kubernetes API server with the credentials of a service account.
type kubernetesClient struct {
	http                         *http.Client
	server, namespace, tokenFile string
}

// newClient returns a client for the Kubernetes API server at address. account is the service account's
// directory, with the files ca.crt, namespace and token.
func newClient(address, account string) (*kubernetesClient, error) {
	ca, err := os.ReadFile(filepath.Join(account, "ca.crt"))
	if err != nil {
		return nil, err
	}
	roots := x509.NewCertPool()
	if !roots.AppendCertsFromPEM(ca) {
		return nil, fmt.Errorf("ca.crt in %s contains no valid certificate", account)
	}
	namespace, err := os.ReadFile(filepath.Join(account, "namespace"))
	if err != nil {
		return nil, err
	}
	return &kubernetesClient{
		http:   &http.Client{Timeout: apiTimeout, Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: roots}}},
		server: "https://" + address, namespace: strings.TrimSpace(string(namespace)), tokenFile: filepath.Join(account, "token"),
	}, nil
}

// readWorkload fetches the named StatefulSet and the pod of each of its replicas. A pod that does not
// exist is returned with only its name set.
func (c *kubernetesClient) readWorkload(ctx context.Context, name string) (set statefulSet, pods []pod, err error) {
	if err := c.call(ctx, http.MethodGet, "/apis/apps/v1/namespaces/"+c.namespace+"/statefulsets/"+name, nil, &set); err != nil {
		return set, nil, fmt.Errorf("cannot read the StatefulSet %s: %w", name, err)
	}
	for i := range set.Spec.Replicas {
		p := pod{Metadata: metadata{Name: fmt.Sprint(name, "-", i)}}
		if err := c.call(ctx, http.MethodGet, c.podPath(p), nil, &p); err != nil && !errors.Is(err, errNotFound) {
			return set, nil, fmt.Errorf("cannot read the pod %s: %w", p.Metadata.Name, err)
		}
		pods = append(pods, p)
	}
	return set, pods, nil
}

// evictPod evicts a pod, which succeeds only if the pod disruption budget allows it. A UID precondition
// ensures that a newer pod with the same name is never evicted.
func (c *kubernetesClient) evictPod(ctx context.Context, p pod) error {
	return c.call(ctx, http.MethodPost, c.podPath(p)+"/eviction", eviction{
		APIVersion: "policy/v1", Kind: "Eviction", Metadata: podIdentity{Name: p.Metadata.Name},
		Options: deleteOptions{podIdentity{UID: p.Metadata.UID}},
	}, nil)
}

// deletePod deletes a pod regardless of the pod disruption budget. It fails if the pod has changed
// since it was read.
func (c *kubernetesClient) deletePod(ctx context.Context, p pod) error {
	unchanged := podIdentity{UID: p.Metadata.UID, ResourceVersion: p.Metadata.ResourceVersion}
	return c.call(ctx, http.MethodDelete, c.podPath(p), deleteOptions{unchanged}, nil)
}

func (c *kubernetesClient) podPath(p pod) string {
	return "/api/v1/namespaces/" + c.namespace + "/pods/" + p.Metadata.Name
}

// call sends a request with the JSON body to the Kubernetes API server, and decodes the response into
// result. body and result may be nil. It returns errNotFound for HTTP status 404.
func (c *kubernetesClient) call(ctx context.Context, method, path string, body, result any) error {
	token, err := os.ReadFile(c.tokenFile) // read it for every call, because the kubelet rotates the token
	if err != nil {
		return err
	}
	var payload []byte
	if body != nil {
		payload, _ = json.Marshal(body) // cannot fail: body contains only strings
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
		var status failureStatus
		_ = json.Unmarshal(answer, &status) // a response from a proxy has no such message
		return fmt.Errorf("%s: %s", response.Status, status.Message)
	case result == nil:
		return nil
	}
	return json.Unmarshal(answer, result)
}
