package cli

import (
	"bytes"
	"context"
	"os"
	"slices"
	"strings"
	"testing"

	"dormouse/bench/echo"
	"dormouse/bench/server/servertest"
	"dormouse/internal/testkit/suite"
)

// TestMain makes the test program the whole program when echo calls it, and a
// server when load does.
func TestMain(m *testing.M) {
	if slices.Equal(os.Args[1:], echo.ServeArgs) {
		Main()
	}
	if servertest.Called(os.Args) {
		os.Exit(servertest.Main(os.Args[1:], os.Stderr))
	}
	os.Exit(m.Run())
}

func TestRun(t *testing.T) {
	suite.Integration(t)
	self, err := os.Executable()
	if err != nil {
		t.Fatal(err)
	}
	tests := []struct {
		args           string
		status         int
		stdout, stderr string // parts
	}{
		{"", 2, "", "dormouse-bench COMMAND [FLAGS]"},
		{"--help", 0, "dormouse-bench COMMAND [FLAGS]", ""},
		{"--version", 0, "(commit ", ""},
		{"help", 0, "  echo ", ""},
		{"help echo", 0, "-in-flight", ""},
		{"echo -h", 0, "dormouse-bench echo [FLAGS]", ""},
		{"help nothing", 2, "", `unknown command "nothing"`},
		{"nothing", 2, "", `unknown command "nothing"`},
		{"echo --nothing", 2, "", "unknown flag --nothing"},
		{"echo --payload many", 2, "", "invalid value"},
		{"echo rest", 2, "", "takes no arguments"},
		{"echo --payload 1", 1, "", "payload size is 1 bytes"},
		{"load --kind sing", 1, "", `unknown kind "sing"`},
		{"load --target nowhere", 1, "", "reading --target"},
		{"load --spawn /nowhere/dormouse", 1, "", "no such file"},
		{"load --quiet -n 20 --kind update --duration 500ms --spawn " + self, 0, "2.04", ""},
		{"load --quiet -n 20 --kind notify --hot 5 --rate 1000 --duration 500ms --spawn " + self, 0, "ACK", ""},
		{"load --quiet -n 20 --kind register --json --spawn " + self, 0, `"codes":{"2.01":20}`, ""},
		{"load --quiet -n 20 --dtls --rebind-every 1 --duration 20ms --spawn " + self, 0, "20 handshakes", ""},
		{"load --quiet -n 20 --dtls --cid=false --suite cbc,gcm --kind handshake --json --spawn " + self, 0, `"codes":{"session":20}`, ""},
		{"load --provision", 1, "", "require --dtls"},
		{"load --dtls --suite rc4", 1, "", `"rc4" is not a valid cipher suite`},
		{"load --dtls --suite cbc", 1, "", "--cid=false"},
		{"load --dtls --psk-key 1x", 1, "", "an even number of hex digits"},
		{"chaos --spawn=", 1, "", "must specify the program"},
		{"chaos --spawn x --faults flood", 1, "", "it must be one of kill"},
		{"chaos --spawn x --report /nowhere/x --nodes 99", 1, "", "number of nodes is 99"},
		{"load --server here", 2, "", "must be an IP address and a port"},
		{"load --server 127.0.0.1:1 --target 127.0.0.1:2", 1, "", "cannot be combined with --target or --spawn"},
		{"report --spawn=", 1, "", "must specify the program"},
		{"report --quiet --rounds 1 --duration 20ms --devices 20 --registrations 20 --spawn " + self, 0, "× echo", ""},
		{"echo --duration 500ms --in-flight 4", 0, "server CPU", ""},
		{"echo --duration 500ms --rate 1000", 0, "server CPU", ""},
	}
	for _, tt := range tests {
		var stdout, stderr bytes.Buffer
		status := run(context.Background(), strings.Fields(tt.args), &stdout, &stderr)
		if status != tt.status || !matches(stdout.String(), tt.stdout) || !matches(stderr.String(), tt.stderr) {
			t.Errorf("%q: status %d\nstdout %q\nstderr %q\nwant %d, %q, %q",
				tt.args, status, &stdout, &stderr, tt.status, tt.stdout, tt.stderr)
		}
	}
}

// matches says that nothing was printed where nothing should be.
func matches(got, part string) bool {
	return (got == "") == (part == "") && strings.Contains(got, part)
}

func TestCommandsAreExplained(t *testing.T) {
	for _, c := range commands {
		name := strings.Fields(c.use)[0]
		var out bytes.Buffer
		status := run(t.Context(), []string{"help", name}, &out, &out)
		if status != 0 || !strings.Contains(out.String(), "dormouse-bench "+c.use) || c.long == "" && name != "version" {
			t.Errorf("help %s: status %d, %s", name, status, &out)
		}
	}
}

func TestFlagsTakeOneDashOrTwoAndStandAnywhere(t *testing.T) {
	const file = "../scenario/examples/plain.yaml"
	for _, line := range []string{"run " + file + " --devices 7 --check", "run -devices 7 " + file + " -check", "run -check=true --devices=7 -- " + file} {
		var out bytes.Buffer
		status := run(t.Context(), strings.Fields(line), &out, &out)
		if status != 0 || !strings.Contains(out.String(), "group sensors: 7 devices") {
			t.Errorf("%s: status %d, %s", line, status, &out)
		}
	}
}

func TestCommandsRejectURLsAsPaths(t *testing.T) {
	for _, line := range []string{
		"run", "compare", "compare a.json", "compare a.json --html", "run a.yaml --json", "run a.yaml --profile",
		"run a.yaml --data", "chaos --report", "chaos --history", "load --data", "report --dir", "report --json",
		"speed --dir", "speed --json", "speed --profiles", "device --ca",
	} {
		var out bytes.Buffer
		status := run(t.Context(), append(strings.Fields(line), "s3://bucket/a"), &out, &out)
		if status != statusUsage || !strings.Contains(out.String(), "only a local path") {
			t.Errorf("%s: status %d, %s", line, status, &out)
		}
	}
}
