// Package release reports the version and commit that a program was built from.
package release

import (
	"cmp"
	"fmt"
	"runtime"
	"runtime/debug"
)

// Version is the product version of dormouse. The Helm chart contains a copy of it.
const Version = "0.8.0"

// commit is the git commit of the build. The linker sets it (-X) for builds in which the go tool has no
// access to git.
var commit string

// Build describes the version and source of a program. Its JSON encoding is the response of /version.
type Build struct {
	Version  string `json:"version"`
	Revision string `json:"revision,omitempty"` // the commit; "" if unknown
	Time     string `json:"time,omitempty"`     // the time of the commit
	Modified bool   `json:"modified,omitempty"` // the source differed from the commit
	Go       string `json:"go"`
}

// Current returns the version and build information of the running program.
func Current() Build {
	b := Build{Version: Version, Revision: commit, Go: runtime.Version()}
	info, ok := debug.ReadBuildInfo()
	if !ok {
		return b
	}
	for _, s := range info.Settings {
		switch s.Key {
		case "vcs.revision":
			b.Revision = cmp.Or(b.Revision, s.Value)
		case "vcs.time":
			b.Time = s.Value
		case "vcs.modified":
			b.Modified = s.Value == "true"
		}
	}
	return b
}

// String formats the build information as --version prints it after the program's name.
func (b Build) String() string {
	modified := ""
	if b.Modified {
		modified = ", modified"
	}
	return fmt.Sprintf("%s (commit %.12s%s, %s)", b.Version, cmp.Or(b.Revision, "unknown"), modified, b.Go)
}
