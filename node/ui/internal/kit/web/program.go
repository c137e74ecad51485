package web

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// Program returns how to type dormouse or dormouse-bench in a terminal of the node's machine.
func Program(name string) string { return programBeside(os.Args[0], name) }

// CliCommand returns a command of dormouse that calls this node as the signed-in user. It leaves out
// --api and --user where their defaults fit.
func (v *Visit) CliCommand(arguments string) string {
	return Program("dormouse") + " " + arguments + loginFlags(v.Origin(), v.Login())
}

// CLI returns Visit.CliCommand for use in a template.
func (f *Frame) CLI(arguments string) string { return f.visit.CliCommand(arguments) }

func loginFlags(origin, login string) (flags string) {
	if origin != "http://127.0.0.1:8080" && origin != "http://localhost:8080" {
		flags = " --api " + ShellWord(origin)
	}
	if login != "management/admin" {
		flags += " --user " + ShellWord(login)
	}
	return flags
}

// Origin returns the scheme and host by which the browser has reached the node.
func (v *Visit) Origin() string {
	if isEncrypted(v.Request) {
		return "https://" + v.Host
	}
	return "http://" + v.Host
}

// Login returns the name for HTTP Basic that acts in the visit's tenant. A user of single sign-on has
// no password, and gets a placeholder for a local user.
func (v *Visit) Login() string {
	switch {
	case v.UsesSingleSignOn():
		return v.User.Tenant + "/LOCAL-USER"
	case v.User.Tenant != v.User.Home:
		return v.User.Tenant + "/" + v.User.Actor()
	}
	return v.User.Actor()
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
	return ShellWord(path)
}

// SingleQuoted quotes a text as one word for a POSIX shell.
func SingleQuoted(text string) string { return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'" }

var safeInShell = regexp.MustCompile(`^[\w@%+=:,./-]+$`)

// ShellWord quotes a text if a shell would not read it as one word.
func ShellWord(text string) string {
	if safeInShell.MatchString(text) {
		return text
	}
	return SingleQuoted(text)
}

// HostOf strips the port from host:port.
func HostOf(hostport string) string {
	if host, _, err := net.SplitHostPort(hostport); err == nil {
		return host
	}
	return strings.Trim(hostport, "[]")
}
