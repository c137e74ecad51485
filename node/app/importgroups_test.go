package app_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/cli"
)

// The column PATH stands for the groups that a device is in now, whatever was imported before.
func TestImportAndExportFollowTheCurrentGroups(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	config := settings(t.TempDir())
	config.Shards = 2
	n := start(t, config, app.Options{})
	d := &districts{caller: caller{t, n.api}, node: n, run: typed(t, n)}
	groups := func(lines ...string) {
		t.Helper()
		for _, line := range lines {
			d.command(cli.Done, "groups "+line, "")
		}
	}
	upload := func(query, file, want string) {
		t.Helper()
		op := n.upload(t, "POST", query, file)
		if got := fmt.Sprint(op.Result, n.outcomes(t, op)); !regexp.MustCompile(want).MatchString(got) {
			t.Fatalf("%s: %s, want %s", file, got, want)
		}
	}
	expectExport := func(want string) {
		t.Helper()
		file := d.command(cli.Done, "devices export", "")
		lines := strings.Split(strings.TrimSpace(file), "\n")
		header := strings.Split(lines[0], ";")
		var got []string
		for _, line := range lines[1:] {
			cells := strings.Split(line, ";")
			got = append(got, cells[slices.Index(header, "endpoint id")]+":"+cells[slices.Index(header, "PATH")])
		}
		if slices.Sort(got); strings.Join(got, " ") != want {
			t.Fatalf("the export has %v, want %s", got, want)
		}
		upload("?update=true", file, "^4 duplicate")
	}
	const header, update = "ID;securityMode;PATH\n", "?update=true"
	const first = header + "a;NO_SEC;North/Harbour\nb;NO_SEC;North/Harbour\nc;NO_SEC;North/Harbour\nd;NO_SEC;\n"
	upload("", first, "^4 created")
	groups("add Key", "add Lab", "assign Key c d", "rename North Nord", "unassign Harbour b")
	expectExport("a:Nord/Harbour b: c:Nord/Harbour d:Key")
	upload("", first, "^4 duplicate; for 3 of the duplicates, the file differs")
	d.awaitTable("?depth=all", "Key 2 0 0", "Lab 0 0 0", "Nord 2 1 0", "Nord/Harbour 2 0 0")

	upload(update, header+"a;;South\nb;;Nord/Harbour\n", "^2 updated")
	d.awaitTable("?depth=all", "Key 2 0 0", "Lab 0 0 0", "Nord 2 1 0", "Nord/Harbour 2 0 0", "South 1 0 0")

	// c leaves the imported group, although that has been moved and renamed, and stays in the other one.
	groups("move Harbour /", "rename Harbour Pier", "assign Lab d")
	expectExport("a:South b:Pier c:Pier d:Key")
	upload(update, header+"b;;South\nc;;South\n", `^2 updated.*\[b updated  changed: PATH. The device also remains in 1 other group\]`)
	groups("unassign Pier b") // b was last imported with a path at which the group was not created, so it has stayed

	// d was assigned by hand, and an import does not undo that.
	upload(update, header+"d;;Lab\n", "^1 duplicate")
	upload(update, header+"d;;South\n", "^1 updated.*remains in 2 other groups")
	d.awaitTable("?depth=all", "Key 2 0 0", "Lab 1 0 0", "Nord 0 0 0", "Pier 0 0 0", "South 4 0 0")
	groups("unassign South d")
	d.awaitTable("?depth=all", "Key 2 0 0", "Lab 1 0 0", "Nord 0 0 0", "Pier 0 0 0", "South 3 0 0")

	// An interrupted move leaves a device in both groups, and the next import completes it.
	groups("assign Pier a")
	upload(update, header+"a;;Pier\n", `^1 updated.*changed: PATH\]`)
	d.awaitTable("?depth=all", "Key 2 0 0", "Lab 1 0 0", "Nord 0 0 0", "Pier 1 0 0", "South 2 0 0")

	file := filepath.Join(t.TempDir(), "update.csv")
	check(t, os.WriteFile(file, []byte(header+"a;;South\nc;;Lab\n"), 0o600))
	wantText(t, n.runCommand(t, "devices", "import", "--update", file), "also remain in other groups: c.")
}

func TestARejectedLineCreatesNoGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	config := settings(t.TempDir())
	config.Shards = 2
	n := start(t, config, app.Options{})
	d := &districts{caller: caller{t, n.api}, node: n, run: typed(t, n)}
	const header, key = "ID;securityMode;lwm2m psk_id;lwm2m psk_key;PATH\n", "5f1d9c27b08e43a6917c2de4f06b38a5"
	n.upload(t, "POST", "", header+"own;PSK;taken;"+key+";\nforeign;NO_SEC;;;\n")
	d.post("/tenant/tenants", `{"id":"other","company":"Other"}`)
	d.command(cli.Done, "devices move foreign other", "")

	op := n.upload(t, "POST", "", header+"own;NO_SEC;;;A/B\nforeign;NO_SEC;;;C/D\nsecond;PSK;taken;"+key+";E/F\nnew;NO_SEC;;;G\n")
	if !strings.HasPrefix(op.Result, "1 created") {
		t.Fatal(op.Result, n.outcomes(t, op))
	}
	d.awaitTable("?depth=all", "G 1 0 0")
}
