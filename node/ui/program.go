package ui

import (
	"os"
	"os/exec"
	"path/filepath"
)

// program returns how to type dormouse or dormouse-bench in a terminal of the node's machine.
func program(name string) string { return programBeside(os.Args[0], name) }

// programBeside returns the bare name, unless the program lies beside the running one and PATH does not
// lead there. That is so after "make run".
func programBeside(running, name string) string {
	path := filepath.Join(filepath.Dir(running), name)
	beside, err := os.Stat(path)
	if err != nil || running == filepath.Base(running) {
		return name
	}
	if inPath, err := exec.LookPath(name); err == nil {
		if found, err := os.Stat(inPath); err == nil && os.SameFile(found, beside) {
			return name
		}
	}
	if path == name {
		return "./" + name
	}
	return shellWord(path)
}
