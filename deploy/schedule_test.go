package deploy_test

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
)

const (
	backupPod       = "CronJob dormouse-backup spec jobTemplate spec template "
	backupContainer = backupPod + "spec containers 0 "
)

// unitCommand returns a command line of the backup service, with its variables expanded as systemd does.
func unitCommand(t *testing.T, key string, variables map[string]string) (words []string) {
	line := regexp.MustCompile(`(?m)^` + key + `=(.*)$`).FindStringSubmatch(read(t, "systemd/dormouse-backup.service"))[1]
	for word := range strings.FieldsSeq(line) {
		value := os.Expand(word, func(name string) string { return variables[name] })
		if strings.HasPrefix(word, "${") {
			words = append(words, value)
		} else {
			words = append(words, strings.Fields(value)...)
		}
	}
	return words
}

func TestBackupTimer(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	program, dir := dormouse(t), t.TempDir()
	for _, unit := range []string{"dormouse-backup.service", "dormouse-backup.timer", "dormouse-archive.service", "dormouse-archive.timer"} {
		write(t, filepath.Join(dir, unit), strings.Replace(read(t, "systemd/"+unit), "/usr/bin/dormouse", program, 1))
		if out, err := command(nil, tool(t, "systemd-analyze"), "verify", "--man=no", filepath.Join(dir, unit)).CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%s: %v\n%s", unit, err, out)
		}
	}
	if active := regexp.MustCompile(`(?m)^\w+=`).FindString(read(t, "systemd/dormouse-backup.env")); active != "" {
		t.Errorf("the shipped settings contain %s", active)
	}
	if condition := unitCommand(t, "ExecCondition", nil); command(nil, condition[0], condition[1:]...).Run() == nil {
		t.Error("the service runs without a destination")
	}

	const password = "correct horse battery"
	n := startNode(t, program, []string{"DORMOUSE_ADMIN_PASSWORD=" + password, "DORMOUSE_SEAL_KEY=" + strings.Repeat("5a", 32)}, "--http=127.0.0.1:0")
	n.await("dormouse_ready 1")
	api := "DORMOUSE_API=http://127.0.0.1:" + n.httpPort()
	admin := []string{api, "DORMOUSE_PASSWORD=" + password}
	variables := map[string]string{"BACKUP_DESTINATION": dir + "/my backups/", "BACKUP_KEEP": "1"}
	condition := unitCommand(t, "ExecCondition", variables)
	run(t, nil, condition[0], condition[1:]...)
	for _, days := range []string{"13", "15"} {
		token := strings.TrimSpace(run(t, admin, program, "tokens", "add", "nightly", "backup:create", "--days", days))
		run(t, []string{api, "DORMOUSE_TOKEN=" + token}, program, unitCommand(t, "ExecStart", variables)[1:]...)
		findings, _ := command(admin, program, "doctor", "--json").Output() // a warning sets the exit status
		contains(t, string(findings), `"status"`)
		if strings.Contains(string(findings), "backup_token_expiring") != (days == "13") {
			t.Errorf("with a token for %s days, doctor says: %s", days, findings)
		}
	}
	if kept, _ := filepath.Glob(dir + "/my backups/*Z.json"); len(kept) != 1 {
		t.Errorf("the directory has the backups %q, want one", kept)
	}
}

func TestChartBackupValues(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	for _, values := range []string{"", "backup=null", "backup.destination=s3://b/p/,restore.enabled=true"} {
		render(t, values).expect(t, map[string]any{"CronJob dormouse-backup": nil})
	}
	render(t, "backup.destination=s3://b/p/,backup.keep=null,backup.schedule=null,backup.s3=null").expect(t, map[string]any{
		"CronJob dormouse-backup spec schedule":              "0 2 * * *",
		"CronJob dormouse-backup spec concurrencyPolicy":     "Forbid",
		backupPod + "metadata labels app.kubernetes.io/name": "dormouse-backup",
		backupPod + "spec volumes 1 secret items":            "[map[key:ca.crt path:ca.crt]]",
		backupContainer + "args":                             "[backup s3://b/p/ --keep=14]",
	})
	render(t, "backup.destination=s3://b/,backup.keep=0,backup.s3.roleCredentials=true,backup.s3.region=r,backup.s3.existingSecret=aws").expect(t, map[string]any{
		backupContainer + "args":                     "[backup s3://b/ --keep=0 --s3-role-credentials]",
		backupContainer + "env 3":                    "map[name:AWS_REGION value:r]",
		backupContainer + "envFrom 0 secretRef name": "aws",
	})
	for destination, path := range map[string]string{"daily": "/backup/daily/", "/": "/backup/", "../tmp/": "/backup/tmp/"} {
		render(t, "backup.claim=c,backup.destination="+destination).expect(t, map[string]any{backupContainer + "args 1": path})
	}
	// Without a volume, the backup would disappear with its pod.
	out, _ := command([]string{"KUBECONFIG=" + os.DevNull}, tool(t, "helm"), "template", "helm/dormouse",
		"--kube-version=1.30.0", "--set=image.repository=dormouse,backup.destination=/tmp/").CombinedOutput()
	contains(t, string(out), "backup.claim")
}

func TestChartArchiveValues(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	const container = "CronJob dormouse-archive spec jobTemplate spec template spec containers 0 "
	render(t, "archive=null,backup.destination=s3://b/p/").expect(t, map[string]any{"CronJob dormouse-archive": nil})
	render(t, "archive.destination=s3://b/r/,backup.destination=s3://b/p/,backup.s3.existingSecret=aws").expect(t, map[string]any{
		container + "args": "[archive s3://b/r/]",
		container + "env 2 valueFrom secretKeyRef name": "dormouse-archive",
		container + "envFrom 0 secretRef name":          "aws",
		backupContainer + "args":                        "[backup s3://b/p/ --keep=14]",
	})
	render(t, "backup=null,archive.claim=c,archive.destination=readings").expect(t, map[string]any{
		container + "args":                     "[archive /archive/readings/]",
		container + "volumeMounts 2 mountPath": "/archive",
	})
}

func TestChartBackupCanVerifyTheNodes(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	k := &kubelet{t: t, chart: render(t, "backup.destination=s3://b/p/"), program: dormouse(t), root: t.TempDir()}
	k.schedule()
	web := t.TempDir()
	run(t, nil, k.program, "certs", "init", "--dir", web)
	run(t, nil, k.program, "certs", "issue", "--dir", web, "--name", "web", "--host", "lwm2m.example.com")
	pod := k.start(0, "--join=off", "--http-cert", web+"/web/node.crt", "--http-key", web+"/web/node.key")
	for url, ca := range map[any]string{
		k.chart.at(backupContainer + "env 0 value"): fmt.Sprint(k.root, k.chart.at(backupContainer+"env 1 value")),
		"https://lwm2m.example.com":                 web + "/ca.crt",
	} {
		roots := x509.NewCertPool()
		roots.AppendCertsFromPEM([]byte(read(t, ca)))
		conn, err := tls.Dial("tcp", "127.0.0.1:"+pod.httpPort(), &tls.Config{RootCAs: roots, ServerName: strings.TrimPrefix(fmt.Sprint(url), "https://")})
		check(t, err)
		check(t, conn.Close())
	}
}
