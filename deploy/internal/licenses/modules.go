package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

var (
	programs      = []string{"./node/cmd/dormouse", "./bench/cmd/dormouse-bench"}
	architectures = []string{"amd64", "arm64"} // those of a release
)

// standardLibrary is the name that SBOMs give to the standard library and the runtime of Go.
const standardLibrary = "std"

// module is a Go module that a program links.
type module struct {
	path, version string
	license       string // an SPDX expression
	files         []legalFile
}

// legalFile is a license or a notice of a module.
type legalFile struct{ name, text string }

// listedModule is a module as `go list -json` describes it.
type listedModule struct {
	Path, Version, Dir string
	Main               bool
}

// linkedModules returns the standard library, and then all third-party modules that the programs
// link on any architecture, sorted by path. root is the folder of the repository.
func linkedModules(root string) ([]module, error) {
	packageDirs := map[listedModule][]string{} // relative to the module
	for _, arch := range architectures {
		out, err := runGo(root, arch, append([]string{"list", "-deps", "-json=Dir,Module"}, programs...)...)
		if err != nil {
			return nil, err
		}
		for d := json.NewDecoder(strings.NewReader(out)); d.More(); {
			var p struct {
				Dir    string
				Module *listedModule
			}
			if err := d.Decode(&p); err != nil {
				return nil, fmt.Errorf("cannot read the output of go list: %w", err)
			}
			if m := p.Module; m != nil && !m.Main {
				dir, err := filepath.Rel(m.Dir, p.Dir)
				if err != nil {
					return nil, fmt.Errorf("cannot locate a package of %s: %w", m.Path, err)
				}
				packageDirs[*m] = append(packageDirs[*m], filepath.ToSlash(dir))
			}
		}
	}
	var modules []module
	var failures error
	for _, listed := range slices.SortedFunc(maps.Keys(packageDirs), func(a, b listedModule) int { return cmp.Compare(a.Path, b.Path) }) {
		m, err := readModule(listed.Path, listed.Version, os.DirFS(listed.Dir), packageDirs[listed])
		modules = append(modules, m)
		failures = errors.Join(failures, err)
	}
	std, err := readStandardLibrary(root, modules)
	return append([]module{std}, modules...), errors.Join(failures, err)
}

func runGo(dir, arch string, args ...string) (string, error) {
	c := exec.Command(cmp.Or(os.Getenv("GO"), "go"), args...)
	c.Dir, c.Env, c.Stderr = dir, append(os.Environ(), "GOOS=linux", "GOARCH="+arch, "CGO_ENABLED=0"), os.Stderr
	out, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("cannot run go %s: %w", args[0], err)
	}
	return string(out), nil
}

// readStandardLibrary reads the license of Go. Some Linux distributions remove it from GOROOT. It is
// then taken from golang.org/x/sys, which the Go project publishes with the same files.
func readStandardLibrary(root string, modules []module) (module, error) {
	out, err := runGo(root, architectures[0], "env", "GOVERSION", "GOROOT")
	if err != nil {
		return module{}, err
	}
	version, dir, _ := strings.Cut(strings.TrimSpace(out), "\n")
	std, err := readModule(standardLibrary, version, os.DirFS(dir), nil)
	if i := slices.IndexFunc(modules, func(m module) bool { return m.path == "golang.org/x/sys" }); len(std.files) == 0 && i >= 0 {
		return module{standardLibrary, version, modules[i].license, modules[i].files}, nil
	}
	return std, err
}

var (
	licenseName = regexp.MustCompile(`(?i)^(licen[cs]e|copying)([-_].*|\.(txt|md))?$`)
	// noticeName matches files that must be passed on, but do not name the module's license. The
	// Eclipse Foundation keeps the text of its Distribution License in edl-v10.
	noticeName = regexp.MustCompile(`(?i)^(notice|patents|copyright|edl-v10)(\.(txt|md))?$`)
)

// unlinkedLicenses are the licenses of parts of modules that no program contains: a logo and a test suite.
var unlinkedLicenses = []string{"modernc.org/memory/LICENSE-LOGO", "modernc.org/libquickjs/LICENSE_TEST262"}

// readModule collects the licenses and notices in the root of a module, in the folders of its linked
// packages, and in the folders between them. It fails unless it recognizes every license file.
func readModule(modulePath, version string, files fs.FS, packageDirs []string) (module, error) {
	m := module{path: modulePath, version: version}
	dirs := map[string]bool{".": true}
	for _, dir := range packageDirs {
		for ; !dirs[dir]; dir = path.Dir(dir) {
			dirs[dir] = true
		}
	}
	var licenses []string
	for _, dir := range slices.Sorted(maps.Keys(dirs)) {
		entries, err := fs.ReadDir(files, dir)
		if err != nil {
			return m, fmt.Errorf("cannot read %s: %w", modulePath, err)
		}
		for _, e := range entries {
			name := path.Join(dir, e.Name())
			isLicense := licenseName.MatchString(e.Name()) && path.Ext(name) != ".go"
			if e.IsDir() || !isLicense && !noticeName.MatchString(e.Name()) || slices.Contains(unlinkedLicenses, modulePath+"/"+name) {
				continue
			}
			text, err := fs.ReadFile(files, name)
			if err != nil {
				return m, fmt.Errorf("cannot read %s: %w", modulePath, err)
			}
			m.files = append(m.files, legalFile{name, string(text)})
			if !isLicense {
				continue
			}
			found := identify(string(text))
			if len(found) == 0 {
				return m, fmt.Errorf("the license in %s of %s is unknown: check that it permits distribution, and add it to deploy/internal/licenses/identify.go", name, modulePath)
			}
			licenses = append(licenses, found...)
		}
		if dir == "." && len(licenses) == 0 {
			return m, fmt.Errorf("the license of %s is unknown, because the module has no license file: it cannot be distributed", modulePath)
		}
	}
	m.license = expression(licenses)
	return m, nil
}
