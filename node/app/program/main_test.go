package program

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"

	"dormouse/internal/util/release"
	"dormouse/node/cli"
)

func call(args ...string) (status int, out, told string) {
	var o, e strings.Builder
	status = run(args, cli.System{In: strings.NewReader(""), Out: &o, Err: &e, Getenv: func(string) string { return "" }})
	return status, o.String(), e.String()
}

func TestHelpAndVersion(t *testing.T) {
	for line, want := range map[string]string{
		"--version":         "dormouse " + release.Version + " (commit ",
		"version":           "dormouse " + release.Version,
		"help":              "\n  devices ",
		"--help":            "dormouse flags lists the flags",
		"-h":                "listens at --http, --coap",
		"flags":             "\n  --accept-unknown",
		"help devices":      "dormouse devices list",
		"help devices add":  "--psk IDENTITY",
		"devices help":      "dormouse devices list",
		"device list -h":    "dormouse devices list",
		"config --shards 8": "shards: 8",
		"completion bash":   "complete -o default",
		"manual":            `\fB\-\-data\fI DIR\fR`,
	} {
		if status, out, told := call(strings.Fields(line)...); status != cli.Done || !strings.Contains(out, want) {
			t.Errorf("%s: status %d, no %q in\n%s%s", line, status, want, out, told)
		}
	}
}

func TestMistakesGetShortAnswers(t *testing.T) {
	for line, want := range map[string]string{
		"devcies":             "did you mean devices?",
		"help nothing":        `unknown command "nothing"`,
		"devices lsit":        "did you mean list?",
		"devices list --jsno": "unknown flag --jsno; did you mean --json?",
		"user add":            "dormouse users --help",
		"completion csh":      "bash, fish, zsh",
	} {
		status, out, told := call(strings.Fields(line)...)
		if status != cli.Usage || out != "" || !strings.Contains(told, want) || strings.Count(told, "\n") > 2 {
			t.Errorf("%s: status %d, want %q in two lines:\n%s%s", line, status, want, out, told)
		}
	}
}

func TestEveryCommandIsExplained(t *testing.T) {
	_, page, _ := call("manual")
	o := newOutline()
	for _, name := range append(o.commands, o.verbs...) {
		if status, help, _ := call(append(strings.Fields(name), "--help")...); status != cli.Done || !strings.HasPrefix(help, "Usage:\n  dormouse "+name) {
			t.Errorf("the help of %s does not begin with a synopsis:\n%s", name, help)
		}
		if !strings.Contains(page, `\fBdormouse `+strings.ReplaceAll(name, "-", `\-`)) {
			t.Errorf("%s is not in the manual page", name)
		}
	}
}

func TestCompletion(t *testing.T) {
	for line, want := range map[string]string{
		"devi":               "devices",
		"help ten":           "tenants",
		"tokens ":            "add list remove",
		"device sus":         "suspend",
		"devices list --sil": "--silent",
		"--data x --http-c":  "--http-cert",
		"config --conf":      "--config",
		"devices add m1 --s": "", // --state belongs to list
		"users add --ten":    "--tenant",
		"completion ":        "bash fish zsh",
		"--ver":              "--version",
		"devices import ":    "", // the shell offers files
		"ask ":               "", // not the device of an example
	} {
		if got := strings.Join(complete(strings.Split(line, " ")), " "); got != want {
			t.Errorf("%q: %q, want %q", line, got, want)
		}
	}
}

func TestReady(t *testing.T) {
	var code atomic.Int64
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(int(code.Load())) }))
	defer node.Close()
	for answer, want := range map[int64]int{http.StatusOK: cli.Done, http.StatusServiceUnavailable: cli.Failed} {
		code.Store(answer)
		if status, _, told := call("ready", "--http", node.Listener.Addr().String()); status != want {
			t.Errorf("answer %d: status %d, %s", answer, status, told)
		}
	}
}

func TestCommandsRejectURLsAsPaths(t *testing.T) {
	t.Chdir(t.TempDir())
	node := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s was requested", r.URL) }))
	defer node.Close()
	for _, line := range []string{
		"backup URL API", "backup --list URL", "restore URL --data d", "restore b --data URL", "doctor --data URL",
		"certs init --dir URL", "certs issue --dir ca --name n --out URL", "devices import URL API", "types add 3303 URL API",
		"campaigns set 1 URL API", "subscriptions change s --set-file ca=URL API", "config --data URL", "firmware add a 1 URL API",
	} {
		words := strings.NewReplacer("URL", "gs://bucket/a/", "API", "--api "+node.URL).Replace(line)
		var told strings.Builder
		getenv := func(name string) string { return map[string]string{"DORMOUSE_PASSWORD": "secret"}[name] }
		status := run(strings.Fields(words), cli.System{In: strings.NewReader(""), Out: &told, Err: &told, Getenv: getenv})
		if status == cli.Done || !strings.Contains(told.String(), "only a local path") {
			t.Errorf("%s: status %d, %s", line, status, &told)
		}
	}
	if left, err := os.ReadDir("."); err != nil || len(left) > 0 {
		t.Errorf("the commands have created %v (%v)", left, err)
	}
}
