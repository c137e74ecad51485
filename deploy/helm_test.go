package deploy_test

import (
	"encoding/base64"
	"fmt"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"dormouse/internal/testkit/suite"
	"dormouse/internal/util/release"
)

const (
	podSpec   = "StatefulSet dormouse spec template spec "
	container = podSpec + "containers 0 "
)

// manifests are the objects of a rendered chart, by kind and name.
type manifests map[string]any

// render needs no Kubernetes cluster, and asks none.
func render(t *testing.T, values string) manifests {
	text := run(t, []string{"KUBECONFIG=" + os.DevNull}, tool(t, "helm"), "template", "dormouse", "helm/dormouse",
		"--kube-version=1.30.0", "--set", "image.repository=dormouse,"+values)
	all := manifests{}
	for document := range strings.SplitSeq(text, "\n---\n") {
		var object map[string]any
		check(t, yaml.Unmarshal([]byte(document), &object))
		all[fmt.Sprint(object["kind"], " ", dig(object, "metadata name"))] = object
	}
	return all
}

// at follows a path of kind, name, keys and indexes; nil if there is nothing.
func (m manifests) at(path string) any {
	steps := strings.SplitN(path+" ", " ", 3)
	return dig(m[steps[0]+" "+steps[1]], steps[2])
}

func dig(v any, path string) any {
	for step := range strings.FieldsSeq(path) {
		object, _ := v.(map[string]any)
		list, _ := v.([]any)
		v = object[step]
		if i, err := strconv.Atoi(step); err == nil && i < len(list) {
			v = list[i]
		}
	}
	return v
}

func (m manifests) expect(t *testing.T, values map[string]any) {
	t.Helper()
	for path, want := range values {
		if got := m.at(path); fmt.Sprint(got) != fmt.Sprint(want) {
			t.Errorf("%s: %v, want %v", path, got, want)
		}
	}
}

func TestChartDefaults(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	chart := render(t, "")
	pods := chart.at("StatefulSet dormouse spec selector matchLabels")
	chart.expect(t, map[string]any{
		"StatefulSet dormouse spec replicas":                     3,
		"StatefulSet dormouse spec podManagementPolicy":          "Parallel",
		"StatefulSet dormouse spec serviceName":                  "dormouse-nodes",
		"Service dormouse-nodes spec publishNotReadyAddresses":   true,
		"Service dormouse-devices spec externalTrafficPolicy":    "Local",
		"Service dormouse-devices spec ports 0 protocol":         "UDP",
		"Service dormouse-devices spec selector":                 pods,
		"PodDisruptionBudget dormouse spec maxUnavailable":       1,
		"PodDisruptionBudget dormouse spec selector matchLabels": pods,
		"Secret dormouse immutable":                              true,
		podSpec + "terminationGracePeriodSeconds":                60,
		podSpec + "volumes 2 secret defaultMode":                 0o440,
		container + "lifecycle preStop sleep seconds":            30,
		container + "readinessProbe httpGet path":                "/readyz?partial=true",
		container + "image":                                      "dormouse:" + release.Version,
	})
}

func TestChartValues(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	chart := render(t, "existingSecret=keys,tlsSecret=web,found=false,podMonitor.enabled=true,settings.max-awake=2000000")
	chart.expect(t, map[string]any{
		"Secret dormouse":                                     nil,
		podSpec + "volumes 2 secret secretName":               "keys",
		podSpec + "volumes 3 secret secretName":               "web",
		"PodMonitor dormouse spec podMetricsEndpoints 0 port": "metrics",
	})
	file := t.TempDir() + "/dormouse.yaml"
	write(t, file, chart.at("ConfigMap dormouse data dormouse.yaml").(string))
	contains(t, run(t, nil, dormouse(t), "config", "--config", file),
		"max-awake: 2000000", `founder: ""`, "http-key: /secrets/https/tls.key")
}

func TestChartZones(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const spread, zone = podSpec + "topologySpreadConstraints 0 ", container + "env 5 "
	render(t, "zones=null").expect(t, map[string]any{spread: nil, zone: nil}) // as after an upgrade with --reuse-values
	for values, label := range map[string]string{"": "topology.kubernetes.io/zone", "replicas=6,zones.podLabel=site": "site"} {
		chart := render(t, "zones.enabled=true,"+values)
		chart.expect(t, map[string]any{
			spread + "topologyKey":                "topology.kubernetes.io/zone",
			spread + "labelSelector":              chart.at("StatefulSet dormouse spec selector"),
			zone + "name":                         "DORMOUSE_ZONE",
			zone + "valueFrom fieldRef fieldPath": "metadata.labels['" + label + "']",
		})
	}
	for version, want := range map[string]string{"1.34.2": "needs Kubernetes 1.35", "1.35.0-gke.1": "DORMOUSE_ZONE"} {
		out, _ := command([]string{"KUBECONFIG=" + os.DevNull}, tool(t, "helm"), "template", "dormouse", "helm/dormouse",
			"--kube-version="+version, "--set=image.repository=dormouse,zones.enabled=true,replicas=6").CombinedOutput()
		contains(t, string(out), want)
	}
}

func TestChartPassesVariablesAndVolumes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	chart := render(t, "extraEnv[0].name=DORMOUSE_MAIL_TLS,extraEnv[0].value=false,extraEnv[1].name=A,extraEnv[1].valueFrom.secretKeyRef.name=a,"+
		"extraEnvFrom[0].secretRef.name=sso,extraVolumes[0].name=mail,extraVolumeMounts[0].mountPath=/secrets/mail,settings.metrics=false")
	chart.expect(t, map[string]any{
		container + "env 6":                    "map[name:A valueFrom:map[secretKeyRef:map[name:a]]]",
		container + "envFrom 0 secretRef name": "sso",
		container + "volumeMounts 4 mountPath": "/secrets/mail",
		podSpec + "volumes 3 name":             "mail",
	})
	if value := chart.at(container + "env 5 value"); value != "false" {
		t.Errorf("the variable has the value %#v, want a string", value)
	}
	contains(t, chart.at("ConfigMap dormouse data dormouse.yaml").(string), "metrics: false")
}

func TestChartOffersOnlyPublishedDownloads(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for values, offered := range map[string]bool{"": false, "devices.httpDownloads=true": true, "settings.firmware-url=https://fw.example.com": true} {
		file := t.TempDir() + "/dormouse.yaml"
		write(t, file, render(t, values).at("ConfigMap dormouse data dormouse.yaml").(string))
		settings := run(t, nil, dormouse(t), "config", "--config", file)
		if off := regexp.MustCompile(`firmware-https?: "?off`).FindAllString(settings, -1); len(off) != map[bool]int{false: 2}[offered] {
			t.Errorf("%q: %q", values, off)
		}
	}
}

func TestChartSecurityContext(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const context = podSpec + "securityContext "
	// An upgrade with --reuse-values lacks the values that its release did not have.
	render(t, "podSecurityContext=null,restore=null,updateStrategy=null").expect(t, map[string]any{
		context + "runAsUser": 65532, context + "fsGroup": 65532, "StatefulSet dormouse spec updateStrategy type": "OnDelete",
	})
	render(t, "podSecurityContext.runAsUser=,podSecurityContext.fsGroup=null,podSecurityContext.runAsGroup=1000650000").expect(t, map[string]any{
		context + "runAsUser": nil, context + "fsGroup": nil, context + "runAsGroup": 1000650000, context + "runAsNonRoot": true,
	})
}

func TestChartRestoresFromStandardInput(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const job = "Job dormouse-restore spec template spec "
	k := &kubelet{t: t, chart: render(t, ""), program: dormouse(t), root: t.TempDir()}
	k.schedule()
	old := k.start(0, "--join=off")
	old.await("dormouse_ready 1")
	run(t, k.login(old), k.program, "devices", "add", "meter")
	backup := run(t, k.login(old), k.program, "backup", "-")
	old.kill()
	check(t, os.RemoveAll(k.volume(0)))

	restoring := render(t, "restore.enabled=true")
	restoring.expect(t, map[string]any{
		"StatefulSet dormouse": nil, job + "containers 0 stdinOnce": true,
		job + "volumes 0 persistentVolumeClaim claimName": "data-dormouse-0",
		"PersistentVolumeClaim data-dormouse-0 spec":      k.chart.at("StatefulSet dormouse spec volumeClaimTemplates 0 spec"),
	})
	var args []string
	for _, arg := range restoring.at(job + "containers 0 args").([]any) {
		args = append(args, strings.NewReplacer("=/data", "="+k.volume(0), "/secrets", k.root+"/secrets").Replace(arg.(string)))
	}
	for _, c := range [][2]string{{"", "standard input"}, {backup[:len(backup)/2], "truncated"}, {backup, "Restored"}} {
		restore := command(nil, k.program, args...)
		restore.Stdin = strings.NewReader(c[0])
		out, err := restore.CombinedOutput()
		if !strings.Contains(string(out), c[1]) || (err == nil) != (c[0] == backup) {
			t.Fatalf("%v: %s, want %q", err, out, c[1])
		}
	}
	pods := []node{k.start(0), k.start(1), k.start(2)}
	k.formed(pods)
	contains(t, run(t, k.login(pods[2]), k.program, "devices", "list"), "meter")

	render(t, "restore.enabled=true,restore.claim=backups,restore.path=daily/,restore.flags={--drop-sessions}").expect(t, map[string]any{
		job + "containers 0 args 1": "/backup/daily/", job + "containers 0 args 4": "--drop-sessions", job + "containers 0 stdin": nil,
		job + "volumes 3 persistentVolumeClaim claimName": "backups",
	})
}

func TestChartRestoresInParts(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	k := &kubelet{t: t, chart: render(t, "restore.inParts=true"), program: dormouse(t), root: t.TempDir()}
	if settings := k.chart.at("ConfigMap dormouse data dormouse.yaml").(string); strings.Contains(settings, "founder") {
		t.Errorf("pod 0 would create an empty cluster if its Job has failed:\n%s", settings)
	}
	k.schedule()
	old := k.start(0, "--join=off")
	old.await("dormouse_ready 1")
	run(t, k.login(old), k.program, "devices", "add", "meter")
	run(t, k.login(old), k.program, "backup", k.root+"/backup/")
	old.kill()
	check(t, os.RemoveAll(k.volume(0)))

	restoring := render(t, "restore.enabled=true,restore.inParts=true,restore.claim=backups")
	var pods []node
	for pod := range 3 {
		job := fmt.Sprintf("Job dormouse-part-%d spec template spec ", pod+1)
		restoring.expect(t, map[string]any{job + "volumes 0 persistentVolumeClaim claimName": fmt.Sprint("data-dormouse-", pod)})
		mounts := strings.NewReplacer("=/data", "="+k.volume(pod), "/secrets", k.root+"/secrets", "/backup", k.root+"/backup")
		var args []string
		for _, arg := range restoring.at(job + "containers 0 args").([]any) {
			args = append(args, mounts.Replace(arg.(string)))
		}
		run(t, nil, k.program, args...)
		pods = append(pods, k.start(pod))
	}
	k.formed(pods)
	contains(t, run(t, k.login(pods[2]), k.program, "devices", "list"), "meter")
}

func TestChartRestoresFromS3(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const values, whole, part = "restore.enabled=true,restore.source=s3://b/p/,", "Job dormouse-restore spec template spec ", "Job dormouse-part-5 spec template spec "
	render(t, values+"backup.s3.existingSecret=aws,backup.s3.endpoint=http://127.0.0.1:9000").expect(t, map[string]any{
		whole + "containers 0 args 1": "s3://b/p/", whole + "containers 0 args 4": nil, whole + "containers 0 stdin": nil,
		whole + "containers 0 envFrom 0 secretRef name": "aws", whole + "containers 0 env 0 value": "http://127.0.0.1:9000",
	})
	chart := render(t, values+"restore.inParts=true,replicas=5,zones.enabled=true,zones.podLabel=zone,backup.s3.roleCredentials=true,backup.s3.serviceAccountName=reader")
	chart.expect(t, map[string]any{
		part + "containers 0 args 4": "--part=5/5", part + "containers 0 args 5": "--s3-role-credentials", part + "serviceAccountName": "reader",
		part + "topologySpreadConstraints 0 labelSelector matchLabels": chart.at("Job dormouse-part-1 spec template metadata labels"),
	})
}

// kubelet runs the pods of a chart as processes, with its variables, settings and secrets.
// Pods have addresses on loopback, which stand in for their DNS names too.
type kubelet struct {
	t             *testing.T
	chart         manifests
	program, root string
	ips           [3]string
}

// schedule gives all pods new addresses, and mounts their files.
func (k *kubelet) schedule() {
	settings := strings.ReplaceAll(k.chart.at("ConfigMap dormouse data dormouse.yaml").(string), "/secrets", k.root+"/secrets")
	for i := range k.ips {
		k.ips[i] = fmt.Sprintf("127.%d.%d.%d", 1+rand.N(250), rand.N(250), 1+i)
		settings = strings.ReplaceAll(settings, fmt.Sprintf("dormouse-%d.dormouse-nodes", i), k.ips[i])
	}
	write(k.t, k.root+"/config/dormouse.yaml", settings)
	for key := range k.chart.at("Secret dormouse data").(map[string]any) {
		write(k.t, k.root+"/secrets/cluster/"+key, k.secret(key))
	}
}

func (k *kubelet) secret(key string) string {
	text, err := base64.StdEncoding.DecodeString(k.chart.at("Secret dormouse data " + key).(string))
	check(k.t, err)
	return string(text)
}

func (k *kubelet) volume(pod int) string { return fmt.Sprintf("%s/data-%d", k.root, pod) }

func (k *kubelet) start(pod int, args ...string) node {
	fields := map[any]string{"status.podIP": k.ips[pod], "metadata.name": fmt.Sprint("dormouse-", pod)}
	var env []string
	for _, variable := range k.chart.at(container + "env").([]any) {
		value := fields[dig(variable, "valueFrom fieldRef fieldPath")]
		if key, ok := dig(variable, "valueFrom secretKeyRef key").(string); ok {
			value = k.secret(key)
		}
		if text, ok := dig(variable, "value").(string); ok {
			value = strings.NewReplacer("$(POD_IP)", k.ips[pod], "/config", k.root+"/config").Replace(text)
		}
		env = append(env, fmt.Sprint(dig(variable, "name"), "=", value))
	}
	return startNode(k.t, k.program, env, append(args, "--data", k.volume(pod), "--http=127.0.0.1:0")...)
}

// login is the environment of a command that asks a pod.
func (k *kubelet) login(pod node) []string {
	return []string{"DORMOUSE_API=http://127.0.0.1:" + pod.httpPort(), "DORMOUSE_PASSWORD=" + k.secret("admin-password")}
}

// formed waits until all pods are ready, and vote in the system group and both shards.
func (k *kubelet) formed(pods []node) {
	k.t.Helper()
	for _, pod := range pods {
		pod.await("dormouse_ready 1", `dormouse_cluster_nodes{state="up"} 3`)
	}
	login := k.login(pods[0])
	threeVoters := regexp.MustCompile(`"voters":\s*\[(\s*"dormouse-\d",?){3}\s*\]`)
	eventually(k.t, func() error {
		out, err := command(login, k.program, "shards", "--json").CombinedOutput()
		if len(threeVoters.FindAll(out, -1)) != 3 {
			return fmt.Errorf("shards: %s, %v", out, err)
		}
		return nil
	})
}

func TestChartFormsACluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	k := &kubelet{t: t, chart: render(t, ""), program: dormouse(t), root: t.TempDir()}
	var pods []node
	for _, step := range []string{"first start", "all pods come back at other addresses"} {
		t.Log(step)
		for _, pod := range pods {
			pod.kill()
		}
		k.schedule()
		pods = []node{k.start(0), k.start(1), k.start(2)}
		k.formed(pods)
	}

	t.Log("the founder loses its volume, and founds no second cluster")
	pods[0].kill()
	check(t, os.RemoveAll(k.volume(0)))
	for _, pod := range pods[1:] {
		pod.await(`dormouse_cluster_nodes{state="down"} 1`, "dormouse_shards_without_leader 0")
	}
	pods[0] = k.start(0)
	pods[0].logged(`(belongs to node)`)
	run(t, k.login(pods[1]), k.program, "members", "remove", "dormouse-0")
	k.formed(pods)

	t.Log("the last node reports that the majority is lost")
	pods[0].kill()
	pods[1].kill()
	pods[2].await("dormouse_ready 0", "dormouse_shards_without_leader 3")
}
