package deploy_test

import (
	"encoding/json"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/release"
)

// programs is the variable for a folder such as bin. dormouse-bench is only copied, so any
// file does for it.
func programs(t *testing.T) string {
	bin := filepath.Dir(dormouse(t))
	write(t, filepath.Join(bin, "dormouse-bench"), "")
	return "BIN=" + bin
}

func TestInstallAndUninstall(t *testing.T) {
	t.Parallel()
	prefix := t.TempDir()
	env := []string{programs(t), "PREFIX=" + prefix, "DESTDIR="}
	settings := prefix + "/etc/dormouse/dormouse.yaml"
	write(t, settings, "zone: mine\n")
	run(t, env, "./install.sh")

	contains(t, read(t, prefix+"/lib/systemd/system/dormouse.service"),
		"ExecStart="+prefix+"/bin/dormouse ", "EnvironmentFile=-"+prefix+"/etc/default/dormouse\n")
	contains(t, read(t, prefix+"/etc/default/dormouse"), "DORMOUSE_CONFIG="+settings+"\n")
	const tab = `. "$0/share/bash-completion/completions/dormouse"; COMP_WORDS=(dormouse tokens ""); COMP_CWORD=2
		_dormouse "$0/bin/dormouse"; echo "${COMPREPLY[@]}"`
	contains(t, run(t, nil, tool(t, "bash"), "-c", tab, prefix), "add list remove")

	run(t, env, "./install.sh", "uninstall")
	if left := run(t, nil, "find", prefix, "-type", "f", "-not", "-path", prefix+"/etc/*"); left != "" {
		t.Errorf("left behind:\n%s", left)
	}
	contains(t, read(t, settings), "zone: mine")
}

func TestDebianPackage(t *testing.T) {
	t.Parallel()
	dpkg, root := tool(t, "dpkg-deb"), filepath.Join(t.TempDir(), "root")
	deb := strings.TrimSpace(run(t, []string{programs(t), "COMPRESSION=none"}, "debian/build.sh"))
	run(t, nil, dpkg, "--raw-extract", deb, root)
	contains(t, read(t, root+"/DEBIAN/control"), "Version: "+release.Version)
	contains(t, read(t, root+"/DEBIAN/conffiles"), "/etc/default/dormouse\n", "/etc/dormouse/dormouse.yaml\n")
	for _, script := range []string{"postinst", "prerm", "postrm"} {
		run(t, nil, "sh", "-n", root+"/DEBIAN/"+script)
	}
	for _, file := range []string{"bin/dormouse-bench", "lib/systemd/system/dormouse.service", "share/man/man1/dormouse.1.gz"} {
		_, err := os.Stat(root + "/usr/" + file)
		check(t, err)
	}

	// Each example in the file of settings works when its # is removed.
	settings := root + "/etc/dormouse/dormouse.yaml"
	write(t, settings, strings.NewReplacer("# ", "# ", "#", "").Replace(read(t, settings)))
	contains(t, run(t, nil, root+"/usr/bin/dormouse", "config", "--config", settings), "accept-unknown: true")
}

// The program of another architecture is packed, and never run.
func TestDebianPackageForOtherArchitecture(t *testing.T) {
	t.Parallel()
	dpkg, bin := tool(t, "dpkg-deb"), t.TempDir()
	write(t, bin+"/dormouse", "")
	write(t, bin+"/dormouse-bench", "")
	env := []string{"BIN=" + bin, "NATIVE=" + dormouse(t), "ARCHITECTURE=arm64", "COMPRESSION=none"}
	deb := strings.TrimSpace(run(t, env, "debian/build.sh"))
	contains(t, run(t, nil, dpkg, "--field", deb), "Architecture: arm64\n", "Version: "+release.Version)
}

// The SBOM names each minified script of the pages, with the version that the script states.
func TestSBOMNamesScriptsOfPages(t *testing.T) {
	var components []struct {
		Name, Version, PURL string
		Evidence            struct{ Occurrences []struct{ Location string } }
	}
	check(t, json.Unmarshal([]byte(read(t, "web-components.json")), &components))
	versions := map[string]string{} // by file
	for _, c := range components {
		if want := "pkg:npm/" + c.Name + "@" + c.Version; c.PURL != want {
			t.Errorf("the package URL is %s, want %s", c.PURL, want)
		}
		for _, o := range c.Evidence.Occurrences {
			_, err := os.Stat("../" + o.Location)
			check(t, err)
			versions["../"+o.Location] = c.Version
		}
	}
	scripts, err := filepath.Glob("../node/ui/static/*.min.js")
	check(t, err)
	for _, script := range scripts {
		if version := versions[script]; version == "" || !strings.Contains(read(t, script), version) {
			t.Errorf("web-components.json gives %s the version %q, which the script does not state", script, version)
		}
	}
}

// SECURITY.md says that the server is not affected by the known flaws of these packages.
func TestServerLinksNoFlawedPackage(t *testing.T) {
	t.Parallel()
	linked := run(t, nil, "go", "list", "-deps", "../node/cmd/dormouse")
	for _, flawed := range []string{"github.com/pion/dtls/v2/pkg/crypto/ciphersuite", "golang.org/x/crypto/openpgp"} {
		if strings.Contains(linked, flawed) {
			t.Errorf("the server links %s", flawed)
		}
	}
}

func TestManualPagesHaveNoWarnings(t *testing.T) {
	for _, page := range []string{run(t, nil, dormouse(t), "manual"), read(t, "man/dormouse-bench.1")} {
		groff := command(nil, tool(t, "groff"), "-k", "-man", "-Tutf8", "-wall", "-z")
		groff.Stdin = strings.NewReader(page)
		if out, err := groff.CombinedOutput(); err != nil || len(out) > 0 {
			t.Errorf("%.30s: %v\n%s", page, err, out)
		}
	}
}
