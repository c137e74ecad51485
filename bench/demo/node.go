package demo

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"dormouse/bench/server"
)

const (
	// Every web page shows the name of the tenant, which therefore labels all data as simulated.
	tenant        = "simulated"
	townAdmin     = tenant + "/admin"
	platformAdmin = "management/admin"
)

// nodeFlags make the node small, and turn off what the meters do not need.
var nodeFlags = []string{
	"--accept-unknown=false", "--firmware-http=off", "--firmware-https=off", "--firmware-probation=10s",
	"--read-after-register=off", "--shards=4", "--cache=32MiB", "--low-space=32MiB", "--full-space=16MiB", "--node=demo",
}

// node is the demo's server.
type node struct {
	*server.Process
	program, folder string
	password        string // of all users
}

// startNode starts a node with additional flags. The node keeps all of its files in folder. The caller must call stop.
func startNode(ctx context.Context, program, folder string, port uint16, flags []string) (n *node, err error) {
	err = checkPortIsFree(port)
	if err != nil {
		return nil, err
	}
	n = &node{program: program, folder: folder, password: strings.ToLower(rand.Text()[:16])}
	n.Process, err = server.Start(ctx, server.Options{
		Program: program, Flags: slices.Concat(nodeFlags, flags), Data: filepath.Join(folder, "data"), Bootstrap: true, APIPort: port,
		Begin: func(c *exec.Cmd) error {
			n.isolate(c, "DORMOUSE_ADMIN_PASSWORD="+n.password)
			return c.Start()
		},
	})
	return n, err
}

// checkPortIsFree keeps the demo from mistaking another server on its port for its own node.
func checkPortIsFree(port uint16) error {
	listener, err := net.Listen("tcp", fmt.Sprint("127.0.0.1:", port))
	if err != nil {
		return fmt.Errorf("cannot use the port of --port: %w", err)
	}
	return listener.Close()
}

// stop kills the node. An orderly shutdown would only save data that is about to be deleted.
func (n *node) stop() error { return errors.Join(n.Kill(), n.Close()) }

// isolate replaces the user's DORMOUSE_* variables, which may belong to a real server, with the given ones.
// The process gets its own process group, so that Ctrl-C reaches only the demo, and it cannot outlive the demo.
func (n *node) isolate(c *exec.Cmd, variables ...string) {
	inherited := slices.DeleteFunc(os.Environ(), func(v string) bool { return strings.HasPrefix(v, "DORMOUSE_") })
	c.Env = slices.Concat(inherited, variables, []string{"TMPDIR=" + n.folder})
	c.Dir = n.folder
	c.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}

// command runs a dormouse command as a user, and returns its output. The words of line are separated by spaces.
func (n *node) command(ctx context.Context, user, line string) (string, error) {
	c := exec.CommandContext(ctx, n.program, strings.Fields(line)...)
	n.isolate(c, "DORMOUSE_API="+n.API(), "DORMOUSE_USER="+user, "DORMOUSE_PASSWORD="+n.password)
	var complaint bytes.Buffer
	c.Stdin = strings.NewReader(n.password + "\n") // "users add" reads a password
	c.Stderr = &complaint
	output, err := c.Output()
	if err != nil {
		return "", fmt.Errorf("the command \"dormouse %s\" failed (%w): %s%s", line, err, output, bytes.TrimSpace(complaint.Bytes()))
	}
	return string(output), nil
}

// get decodes the response of a route of the HTTP API. It does not use the visitor's login, whose
// password may have been changed.
func (n *node) get(ctx context.Context, route string, result any) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.API()+route, nil)
	if err != nil {
		return err
	}
	request.SetBasicAuth(tenant+"/"+platformAdmin, n.password)
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return fmt.Errorf("the request for %s failed with the status %s", request.URL, response.Status)
	}
	return json.NewDecoder(response.Body).Decode(result)
}
