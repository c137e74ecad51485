// Package archivetest tests `dormouse archive` with a real node, and with real DuckDB and MinIO on loopback.
package archivetest

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/s3test"
	"dormouse/internal/testkit/suite"
)

// site is a node, with the environment of the commands that use it.
type site struct {
	*testing.T
	program, duckdb string
	node            *server.Process
	env             []string
	midnight        time.Time // of a day that has ended
}

func newSite(t *testing.T) *site { return newSiteWithoutNode(t).withNode(t.TempDir()) }

func newSiteWithoutNode(t *testing.T) *site {
	suite.Integration(t)
	t.Setenv("DORMOUSE_PASSWORD", "a password for this test")
	s := &site{T: t, duckdb: s3test.Program(t, "duckdb"), program: servertest.Build(t), midnight: time.Now().UTC().Truncate(24*time.Hour).AddDate(0, 0, -1)}
	s.env = []string{"HOME=" + t.TempDir(), "TMPDIR=" + t.TempDir(), "DORMOUSE_PASSWORD=" + os.Getenv("DORMOUSE_PASSWORD")}
	return s
}

// withNode returns the site with another node.
func (s site) withNode(data string, flags ...string) *site {
	node, err := server.Start(s.Context(), server.Options{Program: s.program, Data: data, Flags: append(flags, "--shards", "4")})
	s.check(err)
	s.Cleanup(func() { node.Close() })
	return s.through(node)
}

// through returns the site whose requests go to a node.
func (s site) through(node *server.Process) *site {
	s.node = node
	return s.with("DORMOUSE_API=" + node.API())
}

func (s site) with(variables ...string) *site {
	s.env = slices.Concat(s.env, variables)
	return &s
}

func (s *site) check(err error) {
	s.Helper()
	if err != nil {
		s.Fatal(err)
	}
}

// run runs a command, and checks its status and that its output contains a text.
func (s *site) run(status int, text string, args ...string) string {
	s.Helper()
	c := exec.CommandContext(s.Context(), s.program, args...)
	c.Env = s.env
	output, err := c.CombinedOutput()
	if c.ProcessState.ExitCode() != status || !bytes.Contains(output, []byte(text)) {
		s.Fatalf("%q: %v, want status %d and %q:\n%s", args, err, status, text, output)
	}
	return string(output)
}

// call makes a request in a tenant, and returns the ID in the response, if there is one.
func (s *site) call(tenant, method, path, body string) string {
	s.Helper()
	header := http.Header{"Content-Type": {"application/json"}, "Accept": {"application/json"}, "Dormouse-Confirm": {"erase-data"}}
	_, response, err := api.Send(api.InTenant(s.Context(), tenant), http.DefaultClient, method, s.node.API()+path, header, []byte(body))
	s.check(err)
	var item struct{ ID string }
	_ = json.Unmarshal(response, &item) // most responses have no ID
	return item.ID
}

func (s *site) addDevice(name string) (id string) {
	s.Helper()
	s.run(0, "", "devices", "add", name)
	var device struct{ ID string }
	output := s.run(0, name, "devices", "list", name, "--json")
	s.check(json.NewDecoder(strings.NewReader(output[max(0, strings.Index(output, "{")):])).Decode(&device))
	return device.ID
}

func (s *site) at(daysAgo int) string { return s.midnight.AddDate(0, 0, -daysAgo).Format(time.RFC3339) }

// measure stores a measurement with the series m.a, and returns its ID.
func (s *site) measure(tenant, device string, daysAgo int, value any) string {
	s.Helper()
	return s.call(tenant, http.MethodPost, "/measurement/measurements",
		fmt.Sprintf(`{"source":{"id":%q},"type":"meter","time":%q,"m":{"a":{"value":%v,"unit":"l"}}}`, device, s.at(daysAgo), value))
}

// query lets DuckDB answer a query about the table "readings", and compares the rows, which are separated by blanks.
func (s *site) query(dir, sql, want string) {
	s.Helper()
	view := fmt.Sprintf("CREATE VIEW readings AS FROM read_parquet('%s/**/*.parquet', hive_partitioning = true);", dir)
	c := exec.CommandContext(s.Context(), s.duckdb, "-csv", "-noheader", "-c", "SET autoinstall_known_extensions = false;"+view+sql)
	c.Env = s.env
	output, err := c.CombinedOutput()
	if got := strings.Join(strings.Fields(string(output)), " "); err != nil || got != want {
		s.Fatalf("%s: %v\n got %s\nwant %s", sql, err, got, want)
	}
}

// expect updates an archive, and compares the sum of each tenant and endpoint.
func (s *site) expect(dir, message, sums string) {
	s.Helper()
	s.run(0, message, "archive", dir)
	s.query(dir, "SELECT tenant, endpoint, sum(value) FROM readings GROUP BY ALL ORDER BY ALL", sums)
}

func TestTheLifeOfAnArchive(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(t.TempDir(), "readings")
	one := s.addDevice("one")
	two := s.addDevice("two")
	for daysAgo := range 30 {
		s.measure("", one, daysAgo, 1.5)
	}
	s.measure("", two, 40, 100)
	twin := s.measure("", two, 40, 100)
	s.expect(dir, "Files written: 31,", "management,one,45.0 management,two,200.0")
	s.query(dir, "SELECT count(*), any_value(unit), any_value(typeof(time)) FROM readings WHERE epoch_ms(time) = epoch_ms(day::TIMESTAMP)", "32,l,TIMESTAMP WITH TIME ZONE")
	s.run(0, "up to date", "archive", dir)

	// A late reading is merged into a day that the server no longer has.
	s.call("", http.MethodDelete, "/measurement/measurements?source="+one+"&dateTo="+s.at(9), "")
	s.measure("", one, 20, 5)
	s.expect(dir, "Files written: 1,", "management,one,50.0 management,two,200.0")

	s.call("", http.MethodDelete, "/measurement/measurements/"+twin+"?fromArchive=true", "")
	s.call("", http.MethodDelete, "/measurement/measurements?fromArchive=true&dateFrom="+s.at(29)+"&dateTo="+s.at(27), "")
	s.expect(dir, "deleted: 2.", "management,one,47.0 management,two,100.0")

	table := filepath.Join(t.TempDir(), "corrected.csv")
	s.check(os.WriteFile(table, []byte("time,source,device_name,fragment.series,value,unit,endpoint,type\n"+s.at(40)+","+two+",two,m.a,101,l,two,meter\n"), 0o600))
	s.run(0, "", "measurements", "import", table, "--replace", "--confirm", "replace-readings")
	s.expect(dir, "added: 1, removed: 1", "management,one,47.0 management,two,101.0")

	s.run(0, "", "tenants", "add", "acme")
	s.run(0, "", "devices", "move", "one", "acme")
	s.measure("acme", one, 0, 1000)
	s.expect(dir, "added: 1,", "acme,one,1000.0 management,one,47.0 management,two,101.0")

	// The erasure reaches the former tenant, although its own tenant is removed before the next run.
	s.call("acme", http.MethodPost, "/service/lwm2m-agent/devices/"+one+"/erasure", fmt.Sprintf(`{"until":%q}`, s.at(1)))
	s.call("acme", http.MethodDelete, "/inventory/managedObjects/"+one, "")
	s.run(0, "", "tenants", "remove", "acme")
	s.run(0, "", "tenants", "add", "acme")
	s.run(0, "", "devices", "move", "two", "acme")
	s.measure("acme", two, 0, 7)
	s.expect(dir, "", "acme,one,1000.0 acme.2,two,7.0 management,one,3.0 management,two,101.0")

	s.call("acme", http.MethodDelete, "/inventory/managedObjects/"+two+"?fromArchive=true", "")
	s.expect(dir, "", "acme,one,1000.0 management,one,3.0 management,two,101.0")
}

func TestAnImportReplacesWhatOnlyTheArchiveHas(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(t.TempDir(), "readings")
	one := s.addDevice("one")
	s.measure("", one, 5, 2)
	s.expect(dir, "Created", "management,one,2.0")
	table := filepath.Join(t.TempDir(), "corrected.csv")
	deleteAll := func() {
		s.call("", http.MethodDelete, "/measurement/measurements?source="+one+"&dateFrom="+s.at(9), "")
	}
	replace := func(value int, unit string, flags ...string) {
		deleteAll()
		s.check(os.WriteFile(table, fmt.Appendf(nil, "endpoint,time,series,value,unit\none,%s,m.a,%d,%s\n", s.at(5), value, unit), 0o600))
		s.run(0, "1 reading", append([]string{"measurements", "import", table, "--replace", "--other-units"}, flags...)...)
	}
	replace(20, "l")
	s.expect(dir, "added: 1, removed: 0", "management,one,22.0")
	replace(3, "l", "--confirm", "replace-readings")
	s.expect(dir, "added: 1, removed: 2", "management,one,3.0")
	replace(3, "m3", "--confirm", "replace-readings")
	s.expect(dir, "added: 1, removed: 1", "management,one,3.0")
	s.query(dir, "SELECT unit FROM readings", "m3")

	// The replacement is gone before the next run.
	replace(4, "m3", "--confirm", "replace-readings")
	deleteAll()
	s.expect(dir, "up to date", "management,one,3.0")
}

func TestAMissingArchiveIsNotCreatedAgain(t *testing.T) {
	s := newSite(t)
	dir := filepath.Join(t.TempDir(), "readings")
	s.run(0, "Created", "archive", dir)
	s.check(os.Rename(dir, dir+".unmounted"))
	s.run(1, "--start-over", "archive", dir)
	if _, err := os.Stat(dir); err == nil {
		t.Error("the refused run has created the directory")
	}
	s.run(0, "Created", "archive", dir, "--start-over")
	s.run(0, "up to date", "archive", dir)
}

func TestWhoMayWriteToAnArchive(t *testing.T) {
	s := newSite(t)
	dir := t.TempDir()
	one := s.addDevice("one")
	two := s.addDevice("two")
	s.measure("", one, 5, 1)
	s.measure("", two, 5, 2)
	key := filepath.Join(t.TempDir(), "seal.key")
	content, err := os.ReadFile(filepath.Join(s.node.Data(), "seal.key"))
	s.check(err)
	s.check(os.WriteFile(key, content, 0o600))
	backups := t.TempDir()
	s.run(0, "Saved", "backup", backups, "--seal-key-file", key)
	s.run(1, "other files", "archive", backups)
	s.measure("", one, 5, 10)
	s.call("", http.MethodPost, "/service/lwm2m-agent/devices/"+two+"/erasure", fmt.Sprintf(`{"until":%q}`, s.at(1)))

	withToken := func(s *site, permissions ...string) *site {
		c := exec.Command(s.program, append([]string{"tokens", "add", "nightly"}, permissions...)...)
		c.Env = s.env
		token, err := c.Output()
		s.check(err)
		return s.with("DORMOUSE_TOKEN=" + strings.TrimSpace(string(token)))
	}
	withToken(s, "backup:create", "data:read").run(1, "platform:admin", "archive", dir)
	withToken(s, "platform:admin", "data:read").expect(dir, "Created", "management,one,11.0")
	s.withNode(t.TempDir()).run(1, "use another destination", "archive", dir, "--take-over")

	data := filepath.Join(t.TempDir(), "data")
	s.run(0, "Restored", "restore", backups, "--data", data, "--seal-key-file", key)
	restored := s.withNode(data, "--seal-key-file", key)
	restored.measure("", one, 4, 100)
	restored.run(1, "--take-over", "archive", dir)
	withToken(restored, "platform:admin", "data:read").run(1, "cannot be repeated", "archive", dir, "--take-over")
	restored.run(1, "run this command once with --take-over", "archive", dir)
	restored.run(1, "lacks erasures that an archive knows", "doctor")
	restored.run(0, "Erasing ", "archive", dir, "--take-over")
	restored.run(0, "0 erasures repeated", "erasures", "repeat", filepath.Join(dir, "_dormouse", "erasures.json"))
	if output := restored.run(0, "up to date", "archive", dir); strings.Contains(output, "lacks") {
		t.Errorf("after the erasures were repeated: %s", output)
	}
	restored.expect(dir, "up to date", "management,one,111.0")
	s.run(1, "--take-over", "archive", dir)
}

func TestKilledRunsInAFolderAndInMinIO(t *testing.T) {
	s := newSite(t)
	minio := s3test.StartMinIO(t)
	s = s.with(minio.Env()...)
	one := s.addDevice("one")
	dir := t.TempDir()
	const location = "s3://" + s3test.Bucket + "/readings/"
	for round := range 2 {
		for daysAgo := range 20 {
			s.measure("", one, daysAgo, round+1)
		}
		for _, destination := range []string{dir, location} {
			// The kills come later and later, until a run finishes.
			for delay := 10 * time.Millisecond; ; delay += delay / 2 {
				c := exec.Command(s.program, "archive", destination)
				c.Env = s.env
				var output bytes.Buffer
				c.Stderr = &output
				s.check(c.Start())
				kill := time.AfterFunc(delay, func() { _ = c.Process.Kill() }) // it may just have ended
				err := c.Wait()
				kill.Stop()
				if c.ProcessState.Exited() && err != nil {
					t.Fatalf("%s: %v\n%s", destination, err, &output)
				}
				s.checkWholeFiles(dir)
				if err == nil {
					break
				}
			}
		}
		copied := t.TempDir()
		c := exec.Command(s3test.Program(t, "rclone"), "copy", ":s3:"+s3test.Bucket+"/readings", copied, "--s3-provider=Minio",
			"--s3-endpoint="+minio.URL, "--s3-access-key-id="+s3test.AccessKey, "--s3-secret-access-key="+s3test.SecretKey)
		c.Env = []string{"HOME=" + t.TempDir()}
		if output, err := c.CombinedOutput(); err != nil {
			t.Fatalf("rclone: %v\n%s", err, output)
		}
		for _, archive := range []string{dir, copied} {
			s.expect(archive, "up to date", fmt.Sprintf("management,one,%d.0", []int{20, 60}[round]))
		}
		s.call("", http.MethodDelete, "/measurement/measurements?source="+one+"&dateFrom="+s.at(9), "")
	}
	s.run(0, "removes its readings from the archive", "devices", "remove", "one", "--from-archive")
	s.run(0, "deleted: 20.", "archive", location)
}

// checkWholeFiles checks that every file of a directory is a complete Parquet file or complete JSON, except the lock.
func (s *site) checkWholeFiles(dir string) {
	s.check(filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() || entry.Name() == "lock" {
			return err
		}
		content, err := os.ReadFile(path)
		if err == nil && !json.Valid(content) && !bytes.HasSuffix(content, []byte("PAR1")) {
			return fmt.Errorf("%s is incomplete", path)
		}
		return err
	}))
}
