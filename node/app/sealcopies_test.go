package app_test

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/cli"
)

// copySealKey copies the key that a node has generated, as an operator must before a backup succeeds.
func copySealKey(t *testing.T, data string) string {
	name := filepath.Join(t.TempDir(), "seal.key")
	check(t, os.WriteFile(name, must[[]byte](t)(os.ReadFile(filepath.Join(data, "seal.key"))), 0o600))
	return name
}

func TestABackupSucceedsOnlyIfItsKeyExistsOutsideTheDataDirectory(t *testing.T) {
	t.Parallel()
	c := settings(t.TempDir())
	c.Shards = 2
	backups := t.TempDir()
	n := start(t, c, app.Options{})
	get := func(path string) string {
		reply, err := n.api.Expect(http.StatusOK, http.MethodGet, path, "")
		check(t, err)
		return string(reply.Body)
	}
	backUp := func(status int, want string, flags ...string) {
		t.Helper()
		_, said := typed(t, n)(status, "", append([]string{"backup", backups}, flags...)...)
		mentions(t, said, "Saved the backup", want)
	}
	const never, finding = "dormouse_backup_last_success_timestamp_seconds 0\n", "seal_key_not_copied"
	if strings.Contains(get(api.DoctorPath), finding) {
		t.Error("a new node has a warning")
	}

	backUp(cli.Failed, "only known copy of the seal key")
	backUp(cli.Failed, "is in a node's data directory", "--seal-key-file", filepath.Join(c.Data, "seal.key"))
	backUp(cli.Failed, "does not match", "--seal-key-file", keyFile(t, 9))
	_, err := n.api.Expect(http.StatusOK, http.MethodPost, api.BackupPath, "")
	check(t, err)
	mentions(t, get("/metrics"), never)
	mentions(t, get(api.DoctorPath), finding)

	// Naming the file in the data directory does not supply the key.
	check(t, n.Stop())
	c.SealKeyFile = filepath.Join(c.Data, "seal.key")
	n = start(t, c, app.Options{})
	backUp(cli.Failed, "only known copy of the seal key")

	key := copySealKey(t, c.Data)
	backUp(cli.Done, "", "--seal-key-file", key)
	check(t, n.Stop())
	n = start(t, c, app.Options{})
	backUp(cli.Done, "")
	if strings.Contains(get("/metrics"), never) || strings.Contains(get(api.DoctorPath), finding) {
		t.Error("the backup does not count")
	}
	_, said := typed(t, n)(cli.Failed, "", "backup", c.Data+"/backups/")
	mentions(t, said, "choose another destination")
	typed(t, n)(cli.Done, "", "backup", "--verify", backups, "--seal-key-file", key)
	typed(t, n)(cli.Failed, "", "backup", "--verify", backups, "--seal-key-file", keyFile(t, 9))
}
