package program

import (
	"cmp"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// withoutTenant says why commands lack --tenant. A command's name covers all of its subcommands.
var withoutTenant = map[string][]string{
	"It concerns the cluster, or all tenants.": {
		"archive", "backup", "clock", "discard-replica", "doctor", "drain", "erasures", "members", "reload", "scrub", "server-certificates",
		"shards", "tenants", "unsafe-recover",
	},
	"It concerns the user's own login.": {"tokens", "second-factor confirm", "second-factor enrol", "second-factor remove", "second-factor show"},
	"It calls no node.":                 {"certs", "completion", "config", "flags", "help", "manual", "ready", "restore", "roll", "salvage", "version"},
}

// otherLists are the commands that must have --json although their name is neither list nor show.
var otherLists = []string{
	"audit", "refusals", "bulk devices", "schedules runs",
	"tenants usage", "certificates revoked", "certificates ending", "retention defaults",
}

// acmeSetup gives the tenant acme an item of each kind that a command shows. DIR is a temporary folder, and SINK
// is the URL of a server that answers 404.
var acmeSetup = []string{
	"apply DIR/acme", "devices add m1", "groups add North", "credentials add k1 k1 --generate",
	"decoders add sample --builtin oma-meter", "certificates create-ca", "retention add EVENT 30",
	"firmware add sample 1 SINK/f", "software add sample 1 SINK/s",
	"ask m1 read /3 --no-wait", "bulk run --device m1 read /3", "campaigns create --firmware sample --version 1 --filter *",
	"schedules add sample read /3 --cron @daily --filter *", "schedules run sample", "post-operations set read_/3",
	"subscriptions add sample SINK/hook --kinds alarms",
	"reports add sample --type alarms --every day --to ann@example.com",
}

// sampleArguments lists the commands for which the arguments of fillIn do not do, by the arguments that they get instead.
// OPERATION, BULK, CAMPAIGN and CA stand for the IDs of what acmeSetup has created.
var sampleArguments = map[string][]string{
	"m1": {
		"devices show", "devices suspend", "devices resume", "devices remove", "devices stop-keeping", "software show", "test-device",
		"credentials allow-bootstrap", "credentials retire", "credentials rotate",
	},
	"sample":    {"decoders show", "profiles show", "reports show", "rules show", "schedules show", "schedules runs", "subscriptions show"},
	"m1 sample": {"devices move", "devices keep", "groups assign", "groups unassign"},
	"OPERATION": {"operations show", "operations cancel"},
	"BULK":      {"bulk show", "bulk devices"},
	"CAMPAIGN":  {"campaigns show"},
	"CA":        {"certificates show"},
	"acme":      {"tenants usage"},
	"--all":     {"alarms acknowledge", "alarms clear"},

	"DIR/acme":                   {"apply", "diff"},
	"DIR/acme/rules/sample.json": {"rules add", "rules change", "rules try"},
	"DIR/ca.pem":                 {"certificates add"},
	"DIR --all":                  {"devices recover"},

	"3": {"types show"}, "3 9 {}": {"types set"}, "lwm2m": {"server-certificates show"}, "CA on": {"certificates auto-register"},
	"01": {"certificates revoke"}, "k1 k1 00ff": {"credentials add"}, "m1 name=a": {"devices change"}, "m1 --until now": {"devices erase"},
	"m1 read /3": {"ask"}, "read /3 --filter *": {"bulk run"}, "sample 1 --filter *": {"bulk firmware"}, "1 m1": {"campaigns exclude"},
	"1 --name a": {"campaigns set"}, "--command read_/3 --filter *": {"campaigns create"}, "sample 00": {"decoders try"},
	"a SINK": {"decoders add"}, "a SINK --kinds alarms": {"subscriptions add"}, "--url SINK": {"waking set"}, "--min-password-length 9": {"login-policy set"},
	"a --type alarms --every day --to ann@example.com": {"reports add", "reports change"},
	"a read /3 --cron @daily --filter *":               {"schedules add"},
}

// commandRunner runs commands against a real node, through a proxy that notes the tenant of each request.
type commandRunner struct {
	*testing.T
	api    string
	values map[string]string // replace words of a command line

	mu      sync.Mutex
	tenants []string
}

func newCommandRunner(t *testing.T) *commandRunner {
	sink := httptest.NewServer(http.NotFoundHandler())
	t.Cleanup(sink.Close)
	r := &commandRunner{T: t, values: map[string]string{"DIR": t.TempDir(), "SINK": sink.URL}}
	c := config.Default()
	c.Data, c.HTTP, c.CoAP, c.CoAPS = t.TempDir(), "127.0.0.1:0", []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	c.BootstrapCoAP, c.BootstrapCoAPS = c.CoAP, c.CoAPS
	c.AdminPassword, c.Shards = apptest.AdminPassword, 2
	c.Mail.Server, c.Mail.From, c.Mail.Domains = sink.Listener.Addr().String(), "node@example.com", []string{"example.com"}
	c.OutboundTargets = "127.0.0.1/32"
	c.Cache, c.LowSpace, c.FullSpace = 8<<20, 2, 1
	small := func(o *store.Options) { o.MemTableBytes, o.BallastBytes = 4<<20, -1 }
	node, err := app.New(c, app.Options{PasswordCost: apptest.PasswordCost, Store: small})
	r.check(err)
	r.check(node.Start())
	t.Cleanup(func() { r.check(node.Stop()) })
	proxy := httputil.NewSingleHostReverseProxy(&url.URL{Scheme: "http", Host: node.HTTP().String()})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if request.URL.Path != platform.CurrentUserPath { // that request only tries the login
			r.mu.Lock()
			r.tenants = append(r.tenants, request.Header.Get("X-Dormouse-Tenant"))
			r.mu.Unlock()
		}
		proxy.ServeHTTP(w, request)
	}))
	t.Cleanup(server.Close)
	r.api = server.URL
	return r
}

func (r *commandRunner) check(err error) {
	r.Helper()
	if err != nil {
		r.Fatal(err)
	}
}

// try runs a command line as the platform's administrator. In the line, _ is a blank inside a word.
func (r *commandRunner) try(line string) (status int, out, told string, tenants []string) {
	words := strings.Fields(line)
	for i, word := range words {
		first, _, _ := strings.Cut(word, "/")
		words[i] = cmp.Or(r.values[first], first) + word[len(first):]
		if !strings.HasPrefix(word, "DIR") {
			words[i] = strings.ReplaceAll(words[i], "_", " ")
		}
	}
	env := map[string]string{cli.APIVariable: r.api, cli.PasswordVariable: apptest.AdminPassword}
	var o, e strings.Builder
	in := strings.NewReader(apptest.AdminPassword + "\n")
	status = run(words, cli.System{In: in, Out: &o, Err: &e, Getenv: func(name string) string { return env[name] }})
	r.mu.Lock()
	defer r.mu.Unlock()
	tenants, r.tenants = r.tenants, nil
	return status, o.String(), e.String(), tenants
}

// run is try for a command that must succeed.
func (r *commandRunner) run(line string) string {
	r.Helper()
	status, out, told, _ := r.try(line)
	if status != cli.Done {
		r.Errorf("%s: status %d\n%s%s", line, status, out, told)
	}
	return out
}

// fillAcme creates the tenant acme, and runs acmeSetup in it.
func (r *commandRunner) fillAcme() {
	r.write("acme/rules/sample.json", `{"name":"sample","path":"/3/0/9","levels":[{"severity":"MAJOR","below":20}]}`)
	r.write("acme/profiles/sample.json", `{"name":"sample","values":[{"path":"/1/0/1","type":"Integer","value":60}]}`)
	r.run("tenants add acme --admin ann")
	for _, line := range acmeSetup {
		out := r.run(line + " --tenant acme")
		name, printsID := map[string]string{"ask": "OPERATION", "bulk": "BULK", "campaigns": "CAMPAIGN"}[strings.Fields(line)[0]]
		if printsID {
			r.values[name], _, _ = strings.Cut(out, "\n")
		}
	}
	var certificates []struct{ Fingerprint string }
	r.check(json.Unmarshal([]byte(r.run("certificates list --json --user acme/ann")), &certificates))
	r.values["CA"] = certificates[0].Fingerprint
	r.write("ca.pem", r.run("certificates export-ca --tenant acme"))
}

// write creates a file below DIR.
func (r *commandRunner) write(name, text string) {
	path := filepath.Join(r.values["DIR"], name)
	r.check(os.MkdirAll(filepath.Dir(path), 0o700))
	r.check(os.WriteFile(path, []byte(text), 0o600))
}

// runnable returns the commands and subcommands that can be run, each with a command line.
func (o *outline) runnable() map[string]string {
	lines := map[string]string{}
	for _, name := range slices.Concat(o.commands, o.verbs) {
		hasVerbs := slices.ContainsFunc(o.verbs, func(verb string) bool { return strings.HasPrefix(verb, name+" ") })
		if !hasVerbs || slices.Contains(otherLists, name) {
			lines[name] = fillIn(cmp.Or(o.synopses[name], name))
		}
	}
	for arguments, names := range sampleArguments {
		for _, name := range names {
			lines[name] = name + " " + arguments
		}
	}
	return lines
}

func hasTenant(name string) bool {
	command, _, _ := strings.Cut(name, " ")
	for _, names := range withoutTenant {
		if slices.Contains(names, name) || slices.Contains(names, command) {
			return false
		}
	}
	return true
}

// wantJSON checks that a command prints one JSON array or object, or JSON Lines if its help says so.
func (r *commandRunner) wantJSON(name, line string) (out string) {
	r.Helper()
	out = r.run(line + " --json")
	documents := []string{out}
	if strings.Contains(strings.Join(strings.Fields(r.run("help "+name)), " "), "as a line of JSON") {
		documents = slices.Collect(strings.Lines(out))
	}
	for _, text := range documents {
		if !json.Valid([]byte(text)) || !strings.ContainsAny(text[:1], "[{") {
			r.Errorf("%s --json prints %q", line, text)
		}
	}
	return out
}

func TestCommandsShareJSONAndTenant(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	r := newCommandRunner(t)
	r.fillAcme()
	r.run("tenants add empty")
	for name, line := range newOutline().runnable() {
		isList := strings.HasSuffix(name, " list") || strings.HasSuffix(name, " show") || slices.Contains(otherLists, name)
		switch {
		case isList && !hasTenant(name):
			r.wantJSON(name, line)
		case isList:
			r.wantJSON(name, line+" --tenant acme")
			if line == name {
				r.wantJSON(name, line+" --tenant empty")
			}
		}
		if !hasTenant(name) {
			if strings.Contains(r.run("help "+name), "--tenant ID") {
				t.Errorf("%s has --tenant, but withoutTenant lists it", name)
			}
			continue
		}
		tenant := "missing" // so that the node carries out no change
		if isList {
			tenant = "acme"
		}
		status, out, told, tenants := r.try(line + " --tenant " + tenant)
		if !slices.Equal(slices.Compact(tenants), []string{tenant}) || (status == cli.Done) != isList {
			t.Errorf("%s --tenant %s: status %d after requests in the tenants %q; if it needs other arguments, add them to sampleArguments\n%s%s", line, tenant, status, tenants, out, told)
		}
	}

	for _, list := range []string{"decoders", "firmware", "profiles", "reports", "schedules", "software", "subscriptions"} {
		for flags, want := range map[string]bool{"--user acme/ann": true, "--tenant acme": true, "--tenant acme --user empty/management/admin": true, "": false} {
			if out := r.run(list + " list --json " + flags); strings.Contains(out, `"sample"`) != want {
				t.Errorf("%s list %s prints %s", list, flags, out)
			}
		}
	}
	if status, out, _, _ := r.try("devices list --user acme/ann --tenant management"); status != cli.Failed || out != "" {
		t.Errorf("a tenant's administrator reads another tenant: status %d\n%s", status, out)
	}
}
