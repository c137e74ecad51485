package deploy_test

import (
	"encoding/json"
	"encoding/pem"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"dormouse/internal/testkit/suite"
)

const rollerPod = "Deployment dormouse-roller spec template "

// controller plays Kubernetes for a rendered chart: the StatefulSet controller, the Eviction API,
// the roller's Role and the probes. It follows updateStatefulSet of pkg/controller/statefulset for Parallel pods.
type controller struct {
	*kubelet
	mu        sync.Mutex // guards what follows, and the chart
	pods      []node
	revisions [3]string
	dead      int   // the pod whose machine is down; -1: none
	unnoticed bool  // that pod still counts as Ready
	deleted   []int // the pods that were stopped for the upgrade, in order
}

func (c *controller) revision() string { return fmt.Sprint(c.chart.at(container + "image")) }

func answersOK(url string) bool {
	response, err := http.Get(url)
	if err != nil {
		return false
	}
	defer response.Body.Close()
	return response.StatusCode == http.StatusOK
}

func (c *controller) answers(pod int) bool {
	return pod != c.dead && answersOK("http://127.0.0.1:"+c.pods[pod].httpPort()+"/readyz")
}

func (c *controller) ready(pod int) bool { return pod == c.dead && c.unnoticed || c.answers(pod) }

func (c *controller) countReady() (n int) {
	for pod := range c.pods {
		if c.ready(pod) {
			n++
		}
	}
	return n
}

// replace deletes a pod and makes it anew. On a dead machine it cannot start.
func (c *controller) replace(pod int) {
	if c.revisions[pod] = c.revision(); pod == c.dead {
		return
	}
	for other := range c.pods {
		if other != pod && !c.answers(other) {
			c.t.Errorf("pod %d is stopped while pod %d is not ready", pod, other)
		}
	}
	c.deleted = append(c.deleted, pod)
	c.pods[pod].kill()
	c.pods[pod] = c.start(pod)
}

// reconcile is a rolling update. It looks neither at lower pods nor at the disruption budget.
func (c *controller) reconcile() {
	if c.chart.at("StatefulSet dormouse spec updateStrategy type") == "OnDelete" {
		return
	}
	for pod := len(c.pods) - 1; pod >= 0; pod-- {
		if c.revisions[pod] != c.revision() {
			c.replace(pod)
			return
		}
		if !c.ready(pod) {
			return
		}
	}
}

// allows looks a request up in the roller's Role.
func (c *controller) allows(verb, resource, name string) bool {
	return slices.ContainsFunc(c.chart.at("Role dormouse-roller rules").([]any), func(rule any) bool {
		has := func(key, value string) bool { return slices.Contains(dig(rule, key).([]any), any(value)) }
		return has("verbs", verb) && has("resources", resource) && has("resourceNames", name)
	})
}

// ServeHTTP is the API server.
func (c *controller) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reconcile()
	_, path, _ := strings.Cut(r.URL.Path, "/namespaces/iot/")
	steps := strings.Split(path, "/")
	name, resource := steps[1], strings.Join(slices.Delete(slices.Clone(steps), 1, 2), "/")
	pod, _ := strconv.Atoi(strings.TrimPrefix(name, "dormouse-"))
	switch {
	case !c.allows(map[string]string{"GET": "get", "POST": "create"}[r.Method], resource, name):
		c.t.Errorf("the Role forbids %s %s", r.Method, r.URL)
		w.WriteHeader(http.StatusForbidden)
	case resource == "statefulsets":
		_ = json.NewEncoder(w).Encode(map[string]any{
			"spec":   c.chart.at("StatefulSet dormouse spec"),
			"status": map[string]any{"updateRevision": c.revision(), "replicas": len(c.pods), "availableReplicas": c.countReady()},
		})
	case resource == "pods":
		fmt.Fprintf(w, `{"metadata":{"name":%q,"uid":"1","labels":{"controller-revision-hash":%q}},
			"spec":{"containers":[{"readinessProbe":{"httpGet":{"scheme":"HTTP","port":%s,"path":%q}}}]},
			"status":{"podIP":"127.0.0.1","conditions":[{"type":"Ready","status":%q}]}}`,
			name, c.revisions[pod], c.pods[pod].httpPort(), c.chart.at(container+"readinessProbe httpGet path"),
			map[bool]string{true: "True", false: "False"}[c.ready(pod)])
	case resource == "pods/eviction":
		healthy := c.countReady()
		if c.ready(pod) {
			healthy--
		}
		if healthy < len(c.pods)-c.chart.at("PodDisruptionBudget dormouse spec maxUnavailable").(int) {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		c.replace(pod)
	}
}

// startRoller runs the pod of the chart's Deployment against the controller.
func (c *controller) startRoller() node {
	server, account := httptest.NewTLSServer(c), c.t.TempDir()
	c.t.Cleanup(server.Close)
	write(c.t, account+"/ca.crt", string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})))
	write(c.t, account+"/namespace", "iot")
	write(c.t, account+"/token", "token")
	var args []string
	for _, arg := range c.chart.at(rollerPod + "spec containers 0 args").([]any) {
		args = append(args, strings.Replace(arg.(string), fmt.Sprint(":", c.chart.at(rollerPod+"spec containers 0 readinessProbe httpGet port")), "127.0.0.1:0", 1))
	}
	host, port, _ := net.SplitHostPort(server.Listener.Addr().String())
	return startProcess(c.t, command([]string{"KUBERNETES_SERVICE_HOST=" + host, "KUBERNETES_SERVICE_PORT=" + port}, c.program, append(args, "--account", account)...))
}

func TestChartUpgradeTakesNoSecondNode(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	c := &controller{kubelet: &kubelet{t: t, chart: render(t, "image.tag=old"), program: dormouse(t), root: t.TempDir()}}
	c.schedule()
	c.pods = []node{c.start(0, "--join=off"), c.start(1), c.start(2)} // pod 0 founds at once
	c.revisions = [3]string{c.revision(), c.revision(), c.revision()}
	c.formed(c.pods)

	t.Log("the machine of pod 0 dies, and the release is upgraded")
	c.pods[0].kill()
	for _, pod := range c.pods[1:] {
		pod.await(`dormouse_cluster_nodes{state="down"} 1`, "dormouse_ready 1")
	}
	upgraded := render(t, "image.tag=new")
	upgraded["Secret dormouse"] = c.chart["Secret dormouse"]
	c.chart, c.dead, c.unnoticed = upgraded, 0, true
	roller := c.startRoller()
	probe := "http://127.0.0.1:" + roller.httpPort() + "/readyz"
	roller.logged(`(the health check of the pod dormouse-0 failed)`)

	t.Log("Kubernetes notices it")
	c.mu.Lock()
	c.unnoticed = false
	c.mu.Unlock()
	roller.logged(`(waiting for dormouse-0)`)
	if answersOK(probe) {
		t.Error("helm --wait would end before the upgrade")
	}

	t.Log("the machine is back, and the upgrade goes on")
	c.mu.Lock()
	c.pods[0], c.dead = c.start(0), -1
	c.mu.Unlock()
	roller.logged(`(all 3 pods are up to date and ready)`)
	if !answersOK(probe) {
		t.Error("helm --wait would not end")
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if !slices.Equal(c.deleted, []int{2, 1}) || c.revisions != [3]string{"dormouse:new", "dormouse:new", "dormouse:new"} {
		t.Errorf("stopped %v, and the pods run %v", c.deleted, c.revisions)
	}
}

func TestChartRoller(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	chart := render(t, "")
	chart.expect(t, map[string]any{
		rollerPod + "metadata labels app.kubernetes.io/name": "dormouse-roller", // the Services select dormouse
		rollerPod + "spec serviceAccountName":                chart.at("RoleBinding dormouse-roller subjects 0 name"),
		"StatefulSet dormouse spec updateStrategy":           map[string]any{"type": "OnDelete", "rollingUpdate": nil},
	})
	const checksum = rollerPod + "metadata annotations checksum/nodes"
	if render(t, "settings.max-awake=5").at(checksum) == chart.at(checksum) {
		t.Error("a new setting starts no new roller, so helm --wait does not wait")
	}
	render(t, "replicas=4").expect(t, map[string]any{"Role dormouse-roller rules 2 resourceNames 3": "dormouse-3"})
	for _, values := range []string{"updateStrategy=RollingUpdate", "restore.enabled=true"} {
		render(t, values).expect(t, map[string]any{
			"StatefulSet dormouse spec updateStrategy": nil, "Deployment dormouse-roller": nil, "Role dormouse-roller": nil,
		})
	}
}

// The chart looks up how the StatefulSet was applied. This API server knows nothing else.
func TestChartLeavesTheDefaultStrategy(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const byDefault, once = `{"type":"RollingUpdate","rollingUpdate":{"partition":0}}`, "rollingUpdate: null type: OnDelete"
	for _, c := range []struct{ operation, strategy, want string }{
		{"Apply", byDefault, "rollingUpdate: partition: 3 type: RollingUpdate type: OnDelete"},
		{"Apply", `{"type":"OnDelete"}`, once},
		{"Update", byDefault, once},
	} {
		kinds := map[string]string{
			"v1": "ConfigMap Secret Service ServiceAccount", "apps/v1": "StatefulSet Deployment",
			"policy/v1": "PodDisruptionBudget", "rbac.authorization.k8s.io/v1": "Role RoleBinding",
		}
		answers := map[string]string{
			"/version": `{"major":"1","minor":"30","gitVersion":"v1.30.0"}`, "/api": `{"versions":["v1"]}`,
			"/apis/apps/v1/namespaces/default/statefulsets/dormouse": fmt.Sprintf(`{"apiVersion":"apps/v1","kind":"StatefulSet",
				"metadata":{"managedFields":[{"operation":%q}]},"spec":{"updateStrategy":%s}}`, c.operation, c.strategy),
		}
		var groups []string
		for version, names := range kinds {
			path := "/api/v1"
			if group, _, ok := strings.Cut(version, "/"); ok {
				path, groups = "/apis/"+version, append(groups, fmt.Sprintf(`{"name":%q,"versions":[{"groupVersion":%q,"version":"v1"}]}`, group, version))
			}
			var resources []string
			for kind := range strings.FieldsSeq(names) {
				resources = append(resources, fmt.Sprintf(`{"name":"%ss","kind":%q,"namespaced":true}`, strings.ToLower(kind), kind))
			}
			answers[path] = fmt.Sprintf(`{"groupVersion":%q,"resources":[%s]}`, version, strings.Join(resources, ","))
		}
		answers["/apis"] = `{"groups":[` + strings.Join(groups, ",") + `]}`
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("Content-Type", "application/json")
			if answers[r.URL.Path] == "" {
				w.WriteHeader(http.StatusNotFound)
			}
			fmt.Fprint(w, answers[r.URL.Path])
		}))
		defer server.Close()
		text := run(t, []string{"KUBECONFIG=/dev/null", "KUBECACHEDIR=" + t.TempDir()}, tool(t, "helm"), "template", "dormouse", "helm/dormouse", "--namespace=default",
			"--kube-apiserver="+server.URL, "--dry-run=server", "--take-ownership", "--disable-openapi-validation", "--set=image.repository=dormouse")
		var got []string
		for _, match := range regexp.MustCompile(`updateStrategy:((?:\n    .*)+)`).FindAllStringSubmatch(text, -1) {
			got = append(got, strings.Fields(match[1])...)
		}
		if strings.Join(got, " ") != c.want {
			t.Errorf("after an %s of %s: %q, want %q", c.operation, c.strategy, got, c.want)
		}
	}
}
