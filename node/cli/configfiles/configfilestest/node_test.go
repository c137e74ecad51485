package configfilestest_test

import (
	"encoding/json"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/client"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// secrets holds the variables of testdata/handwritten and of its export. Each value contains "hush".
var secrets = map[string]string{
	"DECODER_SERVICE_URL1": "hush-key", "DECODER_SERVICE_SECRET": "hush-1", "DECODER_SERVICE_AUTHORIZATION": "Bearer hush-2",
	"SUBSCRIPTION_ERP_URL1": "hushXYZ0123456789abc", "SUBSCRIPTION_ERP_SECRET": "whsec_hush9r8GKYqrTwjUPD8ILPZIo2LaLaSw",
	"TOKEN": "hush-3", "SUBSCRIPTION_ERP_HEADERS": "Authorization: Bearer hush-3", "POST_OPERATIONS_WRITE_33000_0_2_SECRET1": "hush-4",
}

// user runs commands against a node, and has a copy of testdata/handwritten in dir.
type user struct {
	testing.TB
	env map[string]string
	dir string
}

// startNode starts a node, and returns its first administrator. The subscriptions and reports of the tests stay
// paused, so the node connects to nothing.
func startNode(t testing.TB) *user {
	u := &user{TB: t, env: maps.Clone(secrets)}
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = t.TempDir(), "127.0.0.1:0", []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS = c.CoAP, c.CoAPS
	c.AdminPassword, c.OutboundTargets = apptest.AdminPassword, "127.0.0.1/32"
	c.Mail.Server, c.Mail.From, c.Mail.Domains = "127.0.0.1:32648", "node@example.com", []string{"example.com"}
	c.Cache, c.LowSpace, c.FullSpace = 8<<20, 2, 1
	small := func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 }
	node, err := app.New(c, app.Options{PasswordCost: apptest.PasswordCost, Store: small})
	u.check(err)
	u.check(node.Start())
	t.Cleanup(func() { u.check(node.Stop()) })
	u.env[cli.APIVariable], u.env[cli.PasswordVariable] = "http://"+node.HTTP().String(), apptest.AdminPassword
	u.env[cli.UserVariable] = cli.DefaultUser
	u.resetFolder()
	u.run(0, "devices add meter-1")
	return u
}

func (u *user) check(err error) {
	u.Helper()
	if err != nil {
		u.Fatal(err)
	}
}

// with returns the same user with another value of an environment variable.
func (u *user) with(name, value string) *user {
	other := &user{u.TB, maps.Clone(u.env), u.dir}
	other.env[name] = value
	return other
}

// try runs a command line, in which DIR stands for the user's folder.
func (u *user) try(line string) (status int, output string) {
	var out strings.Builder
	words := strings.Fields(line)
	for i := range words {
		words[i] = strings.Replace(words[i], "DIR", u.dir, 1)
	}
	system := cli.System{In: strings.NewReader(apptest.AdminPassword + "\n"), Out: &out, Err: &out, Getenv: func(name string) string { return u.env[name] }}
	return cli.Run(words[0], words[1:], system), out.String()
}

// run is like try, and checks the status, that the output has the given texts, and that it has no secret.
func (u *user) run(wantStatus int, line string, texts ...string) {
	u.Helper()
	status, output := u.try(line)
	if status != wantStatus || strings.Contains(output, "hush") {
		u.Errorf("%s: want status %d and no secret, got %d:\n%s", line, wantStatus, status, output)
	}
	for _, text := range texts {
		if !strings.Contains(output, text) {
			u.Errorf("%s: %q is missing from:\n%s", line, text, output)
		}
	}
}

func (u *user) request(method, path, body string) (response map[string]any, err error) {
	c, err := client.New(client.Config{URL: u.env[cli.APIVariable], User: u.env[cli.UserVariable], Password: apptest.AdminPassword})
	u.check(err)
	var content any
	if body != "" {
		content = json.RawMessage(body)
	}
	err = c.Do(u.Context(), method, path, content, &response)
	return response, err
}

func (u *user) call(method, path, body string) map[string]any {
	u.Helper()
	response, err := u.request(method, path, body)
	u.check(err)
	return response
}

// changesNothing fails if the function causes an audit entry. It ignores the entries that the node writes in the background.
func (u *user) changesNothing(f func()) {
	u.Helper()
	newest := func() string {
		entries := u.call("GET", "/audit/auditRecords?pageSize=2000", "")["auditRecords"].([]any)
		return fmt.Sprint(slices.DeleteFunc(entries, func(e any) bool {
			entry := e.(map[string]any)
			return entry["activity"] == "device.created" || entry["user"] == "management/node"
		}))
	}
	before := newest()
	if f(); newest() != before {
		u.Errorf("the audit log has a new entry: %.600s", newest())
	}
}

func (u *user) resetFolder() {
	u.dir = u.TempDir()
	u.check(os.CopyFS(u.dir, os.DirFS("testdata/handwritten")))
}

func (u *user) write(file, text string) {
	u.check(os.MkdirAll(filepath.Dir(filepath.Join(u.dir, file)), 0o700))
	u.check(os.WriteFile(filepath.Join(u.dir, file), []byte(text), 0o600))
}

// edit replaces a text in a file. If old is empty, the file need not exist.
func (u *user) edit(file, old, replacement string) {
	u.Helper()
	text := u.files()[file]
	if !strings.Contains(text, old) {
		u.Fatalf("%s does not contain %q", file, old)
	}
	u.write(file, strings.Replace(text, old, replacement, 1))
}

func (u *user) files() map[string]string {
	files, root := map[string]string{}, os.DirFS(u.dir)
	u.check(fs.WalkDir(root, ".", func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		text, err := fs.ReadFile(root, path)
		files[path] = string(text)
		return err
	}))
	return files
}

// export makes a new export the user's folder, and returns its files.
func (u *user) export() map[string]string {
	u.dir = u.TempDir()
	u.run(0, "export DIR")
	return u.files()
}
