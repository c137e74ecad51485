package app_test

import (
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/bench/device/secure"
	"dormouse/codec/coap"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
)

// TestBackupDrill: three nodes are backed up under load, live on, and are lost. The backup
// becomes a cluster of two, and when that is lost too, a single node.
func TestBackupDrill(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	key, backups := keyFile(t, 7), t.TempDir()
	member := func(name string) *mate { return newMate(t, name, "--seal-key-file", key) }
	one, two, three := member("one"), member("two"), member("three")
	one.start()
	two.start(one)
	three.start(one)
	formed(t, 3, one, two, three)
	one.settled()
	var mice []*mouse
	for i, at := range []*mate{one, two, three} {
		mice = append(mice, newMouse(t, at.api, at.dtls(), fmt.Sprint("mouse-", i), secure.Options{}))
	}
	h := newHerd(t, 2, one, two, three)
	h.graze()
	two.tell("backup", backups)
	h.progress("between a full backup and an incremental one")
	var rounds []int // that were acknowledged before the backup
	for _, s := range h.all {
		rounds = append(rounds, s.count())
	}
	three.tell("backup", backups)
	if must[map[string]float64](t)(three.api.Metrics())["dormouse_backup_reused_bytes_total"] == 0 {
		t.Error("the second backup has read everything again")
	}
	h.progress("after the backup")
	h.stop()
	for range 70 { // more than the block of numbers that the backup has reserved
		check(t, mice[0].update())
	}
	for _, m := range []*mate{one, two, three} {
		m.kill()
	}

	goesOn := func(at *mate) {
		t.Helper()
		for i, s := range h.all {
			for _, id := range s.posted[:rounds[i]] {
				if op, err := at.api.Operation(id); err != nil || op.Status != platform.Successful {
					t.Errorf("operation %v of %s is %q, %v", id, s.name, op.Status, err)
				}
			}
			var sent struct{ Values []struct{ Value float64 } }
			check(t, at.get(fmt.Sprintf("%s/%v/values?path=%v", platform.DevicesPath, s.object, temperature), &sent))
			if len(sent.Values) != 1 || sent.Values[0].Value < float64(rounds[i]) {
				t.Errorf("%s has the values %v after %d rounds", s.name, sent.Values, rounds[i])
			}
			d := must[*apptest.Device](t)(apptest.NewDevice(at.coap(), s.name))
			d.Location = s.device.Location
			update(t, d)
			check(t, d.Close())
		}
		for _, m := range mice {
			m.goesOnAt(at.dtls(), at.api)
		}
	}
	first, second := member("one"), member("two") // the old names are free
	first.tell("restore", backups, "--data", first.data, "--seal-key-file", key)
	first.start(second)
	first.gaveUp("start it without --join")
	first.start()
	second.start(first)
	formed(t, 1, first, second)
	second.settled()
	goesOn(second)
	first.kill()
	second.kill()

	single := member("single")
	single.tell("restore", backups, "--data", single.data, "--seal-key-file", key)
	single.startWith()
	single.serves()
	goesOn(single)
}

func (m *mate) dtls() netip.AddrPort { return netip.MustParseAddrPort(m.address(5)) }

// goesOnAt uses the session at another server, in both directions. The mouse keeps a replay
// window and all nonces, so it notices a record number that comes twice.
func (m *mouse) goesOnAt(server netip.AddrPort, api *apptest.API) {
	m.t.Helper()
	m.server = server
	m.rebind()
	check(m.t, m.update())
	check(m.t, reach(api, m, "read /3/0/0"))
	if m.handshakes != 1 || m.strays != 0 || m.link.ReusedNonces() != 0 {
		m.t.Errorf("%s: %d handshakes, %d records dropped, %d nonces used twice", m.name, m.handshakes, m.strays, m.link.ReusedNonces())
	}
}

// TestBackupCommands is what an operator sees, of a node that made its own key.
func TestBackupCommands(t *testing.T) {
	t.Parallel()
	c, dir := settings(t.TempDir()), t.TempDir()
	c.Shards = 2
	n := start(t, c, app.Options{})
	key, file, data := filepath.Join(c.Data, "seal.key"), filepath.Join(dir, "full.tar"), filepath.Join(dir, "data")
	env := map[string]string{cli.APIVariable: n.api.Base}
	says := func(status int, want string, args ...string) {
		t.Helper()
		var out strings.Builder
		got := cli.Run(args[0], args[1:], cli.System{Out: &out, Err: &out, Getenv: func(name string) string { return env[name] }})
		if got != status || !strings.Contains(out.String(), want) {
			t.Fatalf("dormouse %q ends with %d and says %.500q; want %d and %q", args, got, out.String(), status, want)
		}
	}
	useToken := func(permission string) {
		made := must[apptest.Reply](t)(n.api.Expect(201, "POST", "/service/lwm2m-agent/tokens", `{"permissions":["`+permission+`"]}`))
		env[cli.TokenVariable] = textOf(t, string(made.Body), "token")
	}
	m := newMouse(t, n.api, n.CoAPS()[0], "secret-name", secure.Options{})
	away := n.device(t, "away")
	id := n.object(t, away).ID
	ask(t, away.Client, away.New(coap.Confirmable, coap.DELETE, away.Location))
	queue := func(text string) ids.Operation { return must[platform.Operation](t)(n.api.Submit(id, text, "")).ID }
	reboot, read := queue("execute /3/0/4"), queue("discover /3")

	useToken("inventory:read")
	says(cli.Failed, "backup:create", "backup", file)
	useToken("platform:admin")
	says(cli.Done, "dormouse-backup", "backup", "-", "--seal-key-file", copySealKey(t, c.Data))
	useToken("backup:create")
	says(cli.Done, "devices: 2", "backup", file)
	says(cli.Done, "All checksums are correct", "backup", "--verify", file)
	says(cli.Usage, "with a slash", "backup", file, "--keep", "2")
	says(cli.Failed, "will not be overwritten", "backup", key)
	must[apptest.Reply](t)(n.api.Expect(http.StatusBadRequest, "POST", "/cluster/backup", `{"have":["no ID"]}`))
	audited := func(n node, activity string) {
		check(t, apptest.Eventually(func() error {
			r, err := n.api.Expect(200, "GET", "/audit/auditRecords?pageSize=100", "")
			if err == nil && !strings.Contains(string(r.Body), activity) {
				err = fmt.Errorf("the audit lacks %s: %s", activity, r.Body)
			}
			return err
		}))
	}
	audited(n, "backup.finished")
	check(t, m.update())
	lost := queue("read /3/0/1")
	check(t, n.Stop())

	whole := must[[]byte](t)(os.ReadFile(file))
	if strings.Contains(string(whole), m.name) {
		t.Error("the backup shows the name of a device")
	}
	cut := filepath.Join(dir, "cut.tar")
	check(t, os.WriteFile(cut, whole[:len(whole)/2], 0o600))
	says(cli.Failed, "truncated", "restore", cut, "--data", data, "--seal-key-file", key)
	says(cli.Failed, "not a dormouse backup", "restore", key, "--data", data)
	says(cli.Failed, "use --seal-key-file", "restore", file, "--data", data)
	says(cli.Failed, "the key with fingerprint", "restore", file, "--data", data, "--seal-key-file", keyFile(t, 9))
	says(cli.Failed, "is not empty", "restore", file, "--data", c.Data)
	says(cli.Done, "Nothing was written", "restore", file, "--dry-run", "--data", data, "--seal-key-file", key)
	says(cli.Done, "1 stay queued, 1 marked as FAILED", "restore", file, "--data", data, "--seal-key-file", key)

	c.Data, c.SealKeyFile = data, key
	n = start(t, c, app.Options{})
	audited(n, "backup.restored")
	m.goesOnAt(n.CoAPS()[0], n.api)
	back := n.device(t, "away")
	if op := must[platform.Operation](t)(n.api.Ended(read)); op.Status != platform.Successful {
		t.Errorf("the command that may be repeated is %s: %s", op.Status, op.Failure)
	}
	if op := must[platform.Operation](t)(n.api.Operation(reboot)); !strings.Contains(op.Failure, "may have run") || len(back.Executed()) > 0 {
		t.Errorf("the reboot is %s (%s), and the device did %q", op.Status, op.Failure, back.Executed())
	}
	if next := queue("read /3/0/1"); next <= lost {
		t.Errorf("operation %v follows %v, which the old node handed out after the backup", next, lost)
	}
}
