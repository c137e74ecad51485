package web

import (
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"

	"dormouse/node/api/access"
)

// Program returns the command name or path that starts the given program, dormouse or dormouse-bench, in a
// terminal on the node's machine.
func Program(name string) string { return programCommand(os.Args[0], name) }

// CliCommand returns a dormouse command line that calls this node as the signed-in user. It omits --api and
// --user if their defaults are correct.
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

// Login returns the user name for HTTP Basic authentication with which the user acts in the visit's tenant. A
// single sign-on user has no password, so the result then contains a placeholder for the name of a local
// user.
func (v *Visit) Login() string {
	switch {
	case v.UsesSingleSignOn():
		return v.User.Tenant + "/LOCAL-USER"
	case v.User.Tenant != v.User.Home:
		return v.User.Tenant + "/" + v.User.Actor()
	}
	return v.User.Actor()
}

// programCommand returns the command that starts the program with the given name. This is normally just the
// name. It is a path if the program is in the same directory as the running executable and PATH does not
// resolve to that file, as is the case after "make run".
func programCommand(running, name string) string {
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

// ReadsKeys reports whether the user may open the page about the keys of devices.
func (f *Frame) ReadsKeys() bool {
	return f.visit != nil && f.visit.User != nil && f.visit.Can(access.CredentialsRead)
}
