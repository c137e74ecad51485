package ui

import (
	"os"
	"os/exec"
	"path/filepath"
)

// program returns how to type dormouse or dormouse-bench in a terminal of the node's machine.
func program(name string) string { return programBeside(os.Args[0], name) }

// cliCommand returns a command of dormouse that calls this node as the signed-in user. It leaves out
// --api and --user where their defaults fit.
func (v *visit) cliCommand(arguments string) string {
	return program("dormouse") + " " + arguments + loginFlags(v.origin(), v.login())
}

// CLI is cliCommand for templates.
func (f *frame) CLI(arguments string) string { return f.visit.cliCommand(arguments) }

func loginFlags(origin, login string) (flags string) {
	if origin != "http://127.0.0.1:8080" && origin != "http://localhost:8080" {
		flags = " --api " + shellWord(origin)
	}
	if login != "management/admin" {
		flags += " --user " + shellWord(login)
	}
	return flags
}

// origin returns the scheme and host by which the browser has reached the node.
func (v *visit) origin() string {
	if isEncrypted(v.Request) {
		return "https://" + v.Host
	}
	return "http://" + v.Host
}

// login returns the name for HTTP Basic that acts in the visit's tenant. A user of single sign-on has
// no password, and gets a placeholder for a local user.
func (v *visit) login() string {
	switch {
	case v.usesSingleSignOn():
		return v.user.Tenant + "/LOCAL-USER"
	case v.user.Tenant != v.user.Home:
		return v.user.Tenant + "/" + v.user.Actor()
	}
	return v.user.Actor()
}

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
