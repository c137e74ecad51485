package deploy_test

import "testing"

const sixInZones = "--set=image.repository=unused,replicas=6,storage.className=zonal,zones.enabled=true,zones.podLabel=" + zoneLabel

// releasedChart returns the folder with the chart of the last release.
func releasedChart(t *testing.T) string {
	dir := t.TempDir()
	run(t, nil, "sh", "-ec", `git archive "$(tail -n 1 ../.ci/releases | cut -d ' ' -f 1)" helm | tar -x -C "$0"`, dir)
	return dir + "/helm/dormouse"
}

func TestKubernetesMaintenance(t *testing.T) {
	k := startControlPlane(t)
	k.addMachines("old")
	k.addDisks()
	k.helm("install", "dormouse", releasedChart(t), sixInZones)
	pods := k.awaitPods("dormouse", "aabbcc")
	k.awaitOutput("6", "get", "statefulset", "dormouse", "-o", "jsonpath={.status.readyReplicas}")

	t.Log("An upgrade keeps the keys, and leaves the restarts to the roller.")
	identities := []string{"get", "secret/dormouse", "pod/dormouse-0", "pod/dormouse-5", "-o", "jsonpath={.items[*].metadata.uid}{.items[0].data}"}
	before := k.kubectl(identities...)
	k.helm("upgrade", "dormouse", "helm/dormouse", "--reuse-values", "--set=found=false")
	k.awaitOutput(before, identities...)

	t.Log("The volumes are enlarged as in the guide.")
	for _, pod := range pods {
		k.kubectl("patch", "pvc", "data-"+pod, "-p", `{"spec":{"resources":{"requests":{"storage":"50Gi"}}}}`)
	}
	k.kubectl("delete", "statefulset", "dormouse", "--cascade=orphan")
	k.helm("upgrade", "dormouse", "helm/dormouse", "--reuse-values", "--set=storage.size=50Gi")
	k.awaitOutput("6 50Gi", "get", "statefulset", "dormouse", "-o", "jsonpath={.status.readyReplicas} {..requests.storage}")
	k.awaitOutput(before, identities...)

	t.Log("All machines are replaced, one zone after another.")
	k.addMachines("new")
	k.kubectl("cordon", "-l", "pool=old")
	for _, pod := range pods {
		k.evict(pod)
		k.awaitPods("dormouse", "aabbcc")
	}

	t.Log("A pod restarts while another zone is lost.")
	k.kubectl("taint", "nodes", "-l", zoneLabel+"=c", "lost=yes:NoSchedule")
	k.kubectl("delete", "pod", "--force", "--wait=false", pods[5], pods[4], pods[0])
	k.awaitPods("dormouse", "aabb")
}

func TestKubernetesRestoreAndBackup(t *testing.T) {
	k := startControlPlane(t)
	k.addMachines("only")
	k.addDisks()
	restore := func(phase string) {
		k.helm("install", "dormouse", "helm/dormouse", sixInZones,
			"--set=existingSecret=keys,restore.enabled=true,restore.inParts=true,restore.source=s3://backups/prod/,backup.s3.caSecret=s3-ca")
		for _, pod := range k.awaitPods("dormouse-restore", "aabbcc") {
			k.setStatus(pod, `{"phase":"`+phase+`"}`)
		}
	}
	t.Log("A failed restore is repeated as in the guide.")
	restore("Failed")
	k.helm("uninstall", "dormouse")
	k.awaitPods("dormouse-restore", "")
	restore("Succeeded")
	k.kubectl("wait", "--for=condition=complete", "job", "-l", "app.kubernetes.io/instance=dormouse", "--timeout=2m")
	k.helm("upgrade", "dormouse", "helm/dormouse", "--reuse-values", "--set=restore.enabled=false,found=false",
		"--set=backup.destination=nightly,backup.claim=missing,backup.deadlineSeconds=2")
	k.awaitPods("dormouse", "aabbcc")

	t.Log("A backup whose pod cannot start fails, so it holds back no other.")
	k.kubectl("create", "job", "stuck", "--from=cronjob/dormouse-backup")
	k.kubectl("wait", "--for=condition=failed", "job/stuck", "--timeout=2m")
}
