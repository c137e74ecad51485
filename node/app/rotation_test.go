package app_test

import (
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"os"
	"slices"
	"strings"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/ops/sealkeys"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

func writeKeys(t *testing.T, file string, keys ...byte) {
	var text string
	for _, key := range keys {
		text += keyOf(key) + "\n"
	}
	check(t, os.WriteFile(file, []byte(text), 0o600))
}

// getIn has each mouse make a new handshake at a node, and register.
func getIn(t *testing.T, at *mate, mice []*mouse) {
	t.Helper()
	for _, m := range mice {
		m.server = at.dtls()
		m.rebind()
		check(t, m.handshake(secure.Options{}))
		check(t, m.register())
	}
}

// restoreWithNamedKeys takes a backup at a node. A new node gets it, and of all keys up to newest
// only those that it names. The mice get in there.
func restoreWithNamedKeys(t *testing.T, at *mate, backups string, newest byte, mice []*mouse) {
	t.Helper()
	at.tell("backup", backups)
	b := must[*archive.Backup](t)(archive.Open(backups))
	defer b.Close()
	var named []byte
	for key := range newest + 1 {
		if slices.Contains(b.Keys, must[*seal.Ring](t)(seal.Parse(keyOf(key))).First()) {
			named = append(named, key)
		}
	}
	file := keyFile(t, 0)
	writeKeys(t, file, named...)
	restored := newMate(t, "restored", "--seal-key-file", file, "--read-after-register", "off")
	restored.tell("restore", backups, "--dry-run", "--seal-key-file", file)
	restored.tell("restore", backups, "--data", restored.data, "--seal-key-file", file)
	restored.startWith()
	restored.serves()
	getIn(t, restored, mice)
	restored.kill()
}

// The seal key of three nodes is replaced three times. Each time another step misses another node,
// and the operator goes on regardless.
func TestForgottenStepsOfARotation(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var nodes []*mate
	var files []string
	for i, name := range []string{"a", "b", "c"} {
		files = append(files, keyFile(t, 1))
		nodes = append(nodes, newMate(t, name, "--seal-key-file", files[i], "--read-after-register", "off"))
		nodes[i].start(nodes[:min(i, 1)]...)
	}
	formed(t, 3, nodes...)
	nodes[0].settled()
	var mice []*mouse
	for i := range 12 {
		mice = append(mice, newMouse(t, nodes[0].api, nodes[0].dtls(), fmt.Sprint("mouse-", i), secure.Options{}))
	}
	backups := t.TempDir()
	for forgotten, missed := range nodes {
		old, next, other := byte(forgotten+1), byte(forgotten+2), nodes[(forgotten+1)%3]
		give := func(without *mate, keys ...byte) {
			for i, n := range nodes {
				if n != without {
					writeKeys(t, files[i], keys...)
				}
			}
		}
		holds := func(status int, findings string) {
			t.Helper()
			other.diagnosed(status, findings)
			getIn(t, missed, mice)
			restoreWithNamedKeys(t, missed, backups, next, mice)
		}
		step := func(without *mate, status int, findings string, keys ...byte) {
			t.Helper()
			give(without, keys...)
			other.tell("reload")
			holds(status, findings)
		}
		switch forgotten {
		case 0:
			step(missed, 3, "seal_keys_differ", old, next)
			step(missed, cli.Failed, "seal_key_missing", next, old)
			other.terminate() // its shards move to the node that lacks the key
			getIn(t, missed, mice)
			other.start()
			formed(t, 3, nodes...)
			step(nil, cli.Done, "", next, old)
			step(nil, cli.Done, "", next)
		case 1:
			step(nil, cli.Done, "", old, next)
			step(missed, 3, "seal_keys_differ", next, old)
			give(missed, next)
			other.refuses("reload", "cannot reload the seal keys, so the previous keys stay in use")
			holds(3, "seal_keys_differ")
			other.terminate()
			other.start()
			other.gaveUp("encrypted with a different seal key")
			getIn(t, missed, mice)
			give(nil, next, old)
			missed.refuses("reload", other.name+": the node was not asked to reload because it is down")
			other.start()
			formed(t, 3, nodes...)
			holds(cli.Done, "")
			step(nil, cli.Done, "", next)
		case 2:
			step(nil, cli.Done, "", old, next)
			step(nil, cli.Done, "", next, old)
			step(missed, 3, "seal_keys_differ", next)
		}
	}
}

// A reload takes new seal keys, and none that would leave a secret locked.
func TestReloadTakesSealKeys(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	var log words
	c := sealed(t, t.TempDir(), keyOf(1))
	c.HTTP, c.ReadAfterRegister = "127.0.0.1:0", false
	n := start(t, c, app.Options{Logger: slog.New(slog.NewTextHandler(&log, nil))})
	m := newMouse(t, n.api, n.CoAPS()[0], "mouse", secure.Options{})
	writeKeys(t, c.SealKeyFile, 2)
	if err := n.Reload(); !errors.Is(err, sealkeys.ErrWrongKey) {
		t.Errorf("without the old key: %v", err)
	}
	writeKeys(t, c.SealKeyFile, 2, 1)
	check(t, n.Reload())
	writeKeys(t, c.SealKeyFile, 2)
	check(t, apptest.Eventually(n.Reload))
	mentions(t, log.String(), "the old key may be removed")
	check(t, m.handshake(secure.Options{}))
	check(t, n.Stop())
	m.server = start(t, c, app.Options{}).CoAPS()[0]
	m.rebind()
	check(t, m.handshake(secure.Options{}))
}

// The metric behind the alert counts a backup that the client has stored, not one that was sent.
func TestMetricOfTheLastBackup(t *testing.T) {
	t.Parallel()
	const never = "dormouse_backup_last_success_timestamp_seconds 0\n"
	c := settings(t.TempDir())
	c.SealKeyFile = keyFile(t, 7)
	n := start(t, c, app.Options{})
	call := func(status int, method, path string) string {
		return string(must[apptest.Reply](t)(n.api.Expect(status, method, path, "")).Body)
	}
	call(http.StatusOK, http.MethodPost, api.BackupPath+"?confirm=true")
	mentions(t, call(http.StatusOK, http.MethodGet, "/metrics"), never)
	call(http.StatusNoContent, http.MethodPost, api.BackupSavedPath)
	if strings.Contains(call(http.StatusOK, http.MethodGet, "/metrics"), never) {
		t.Error("a stored backup does not count")
	}
}

// What is true for one node is not reported for the cluster: a setting, a reset, a removal.
func TestWhatOneNodeDoesToTheCluster(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	a, b, c := newMate(t, "a"), newMate(t, "b"), newMate(t, "c", "--public-host", "127.0.0.1", "--reset-admin")
	shareSeal(t, a, b, c)
	a.start()
	b.start(a)
	c.start(a)
	formed(t, 3, a, b, c)
	c.says("--reset-admin has")
	mentions(t, a.diagnosed(3, "settings_differ"), "public-host differs between nodes: node c has 127.0.0.1; nodes a and b have none")
	c.kill()
	a.diagnosed(cli.Failed, oneDown)
	var out strings.Builder
	cli.Run("members", []string{"remove", "c"}, cli.System{Out: &out, Err: &out, Getenv: a.variable})
	mentions(t, out.String(), "With two nodes, shards become unavailable")
	a.diagnosed(3, "two_nodes")
}
