package deploy_test

import (
	"crypto/rand"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"syscall"
	"testing"

	"dormouse/internal/util/ports/portstest"
)

const zoneLabel = "topology.kubernetes.io/zone"

// controlPlane is a real API server with its controllers and its scheduler, on loopback. It has no kubelet, so machines
// are only objects, and no container runs.
type controlPlane struct {
	t   *testing.T
	env []string
}

func startControlPlane(t *testing.T) controlPlane {
	if os.Getenv("KUBERNETES") == "" {
		t.Skip("it needs etcd and the Kubernetes servers: make kubernetes runs it")
	}
	t.Parallel()
	dir := t.TempDir()
	ports := portstest.Reserve(t)
	etcd, peer := "http://"+ports.Address(0).String(), "http://"+ports.Address(1).String()
	token := rand.Text()
	run(t, nil, "openssl", "genrsa", "-out", dir+"/key", "2048")
	write(t, dir+"/tokens", token+",admin,1,system:masters\n")
	write(t, dir+"/config", fmt.Sprintf(`{"apiVersion":"v1","kind":"Config","current-context":"test",
		"contexts":[{"name":"test","context":{"cluster":"test","user":"admin"}}], "users":[{"name":"admin","user":{"token":%q}}],
		"clusters":[{"name":"test","cluster":{"server":"https://%v","certificate-authority":"%s/apiserver.crt"}}]}`, token, ports.Address(2), dir))
	start := func(program string, flags ...string) {
		c := exec.Command(program, flags...)
		c.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
		check(t, c.Start())
		t.Cleanup(func() {
			_ = c.Process.Kill()
			_ = c.Wait()
		})
	}
	start("etcd", "--data-dir="+dir+"/etcd", "--listen-client-urls="+etcd, "--advertise-client-urls="+etcd, "--listen-peer-urls="+peer,
		"--initial-advertise-peer-urls="+peer, "--initial-cluster=default="+peer)
	start("kube-apiserver", "--etcd-servers="+etcd, "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1", "--endpoint-reconciler-type=none",
		fmt.Sprint("--secure-port=", ports.Address(2).Port()), "--cert-dir="+dir, "--token-auth-file="+dir+"/tokens", "--authorization-mode=RBAC",
		"--service-account-issuer=test", "--service-account-key-file="+dir+"/key", "--service-account-signing-key-file="+dir+"/key",
		"--service-cluster-ip-range=10.96.0.0/16")
	k := controlPlane{t, []string{"KUBECONFIG=" + dir + "/config", "KUBECACHEDIR=" + dir, "HELM_CACHE_HOME=" + dir, "HELM_CONFIG_HOME=" + dir}}
	k.insist("", "get", "--raw", "/api/v1/namespaces/default")
	shared := []string{"--kubeconfig=" + dir + "/config", "--secure-port=0", "--leader-elect=false"}
	start("kube-scheduler", shared...)
	start("kube-controller-manager", append(shared, "--flex-volume-plugin-dir="+dir+"/plugins", "--pvclaimbinder-sync-period=2s",
		"--node-monitor-grace-period=2h", "--node-startup-grace-period=2h",
		"--controllers=statefulset,disruption,cronjob,job,serviceaccount,persistentvolume-binder,pvc-protection,nodelifecycle,garbagecollector")...)
	k.insist("", "get", "serviceaccount", "default")
	return k
}

// insist repeats a command of kubectl until it succeeds.
func (k controlPlane) insist(input string, arguments ...string) {
	k.t.Helper()
	eventually(k.t, func() error {
		c := command(k.env, "kubectl", arguments...)
		c.Stdin = strings.NewReader(input)
		output, err := c.CombinedOutput()
		if err != nil {
			return fmt.Errorf("%s: %s", c, output)
		}
		return nil
	})
}

func (k controlPlane) kubectl(arguments ...string) string {
	k.t.Helper()
	return run(k.t, k.env, "kubectl", arguments...)
}

func (k controlPlane) helm(arguments ...string) {
	k.t.Helper()
	run(k.t, k.env, "helm", arguments...)
}

// addMachines adds three machines to each of the zones a, b and c. A name such as a1-old begins with the zone.
func (k controlPlane) addMachines(pool string) {
	var objects string
	for i := range 9 {
		objects += fmt.Sprintf(`{"apiVersion":"v1","kind":"Node","metadata":{"name":"%c%d-%s","labels":{%q:"%[1]c","pool":"%[3]s","kubernetes.io/hostname":"%[1]c%d-%s"}},
			"status":{"capacity":{"cpu":"8","memory":"32Gi","pods":"100"},"conditions":[{"type":"Ready","status":"True"}]}}`, 'a'+i%3, i/3, pool, zoneLabel)
	}
	k.insist(objects, "create", "--validate=false", "-f", "-")
	k.awaitOutput("", "get", "nodes", "-l", "pool="+pool, "-o", "jsonpath={..taints}")
}

// addDisks adds the storage class "zonal", with volumes that cannot leave their zones.
func (k controlPlane) addDisks() {
	objects := `{"apiVersion":"storage.k8s.io/v1","kind":"StorageClass","metadata":{"name":"zonal"},"allowVolumeExpansion":true,
		"provisioner":"kubernetes.io/no-provisioner","volumeBindingMode":"WaitForFirstConsumer"}`
	for i := range 12 {
		objects += fmt.Sprintf(`{"apiVersion":"v1","kind":"PersistentVolume","metadata":{"name":"disk-%d"},"spec":{"storageClassName":"zonal",
			"capacity":{"storage":"20Gi"},"accessModes":["ReadWriteOnce"],"local":{"path":"/unused"},
			"nodeAffinity":{"required":{"nodeSelectorTerms":[{"matchExpressions":[{"key":%q,"operator":"In","values":["%c"]}]}]}}}}`, i, zoneLabel, 'a'+i%3)
	}
	k.insist(objects, "create", "--validate=false", "-f", "-")
}

func (k controlPlane) awaitOutput(want string, arguments ...string) {
	k.t.Helper()
	eventually(k.t, func() error {
		if got := k.kubectl(arguments...); got != want {
			return fmt.Errorf("kubectl %v prints %q instead of %q", arguments, got, want)
		}
		return nil
	})
}

// awaitPods waits until the pods of an application are in the given zones, such as "aabbcc". It reports them as
// ready, as their kubelets would, and returns their names in the order of the zones.
func (k controlPlane) awaitPods(application, zones string) (pods []string) {
	k.t.Helper()
	eventually(k.t, func() error {
		list := k.kubectl("get", "pods", "-l", "app.kubernetes.io/name="+application, "--field-selector", "spec.nodeName!=",
			"-o", `jsonpath={range .items[*]}{.spec.nodeName} {.metadata.name} {.status.phase}{"\n"}{end}`)
		pods = nil
		placed := ""
		for _, line := range slices.Sorted(strings.Lines(list)) {
			pod := strings.Fields(line)[1]
			pods = append(pods, pod)
			placed += line[:1]
			if strings.Contains(line, "Pending") {
				k.setStatus(pod, `{"phase":"Running","conditions":[{"type":"Ready","status":"True"}]}`)
			}
		}
		if placed != zones {
			return fmt.Errorf("want pods in %s, but have:\n%s", zones, list)
		}
		return nil
	})
	return pods
}

func (k controlPlane) setStatus(pod, status string) {
	k.kubectl("patch", "pod", pod, "--subresource=status", "--type=merge", "-p", `{"status":`+status+`}`)
}

// evict does what kubectl drain does for one pod, so it waits for the disruption budget.
func (k controlPlane) evict(pod string) {
	k.insist(`{"apiVersion":"policy/v1","kind":"Eviction","metadata":{"name":"`+pod+`"},"deleteOptions":{"gracePeriodSeconds":0}}`,
		"create", "--raw", "/api/v1/namespaces/default/pods/"+pod+"/eviction", "-f", "-")
}
