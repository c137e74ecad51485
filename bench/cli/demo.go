package cli

import (
	"context"
	"errors"
	"io"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"syscall"

	"dormouse/bench/demo"
	"dormouse/internal/util/cmdtree"
)

var demoCommand = command{
	use:   "demo",
	short: "start a temporary node with a simulated town of water meters",
	long: `The command starts a node on free ports of 127.0.0.1, and prints a link and a login. The node
serves a simulated town of 200 sleeping water meters with two months of readings, a
leak, weak batteries, a silent meter, and a campaign that stops at a bad release.

The data is kept in a new folder below TMPDIR (default /tmp). Ctrl-C stops the node
and deletes that folder. The demo ignores all DORMOUSE_* environment variables, so it
does not affect any other server.`,
	define: defineDemo,
}

func defineDemo(flags *cmdtree.FlagSet) func(context.Context, io.Writer) error {
	program := flags.String("program", "", "path of the program dormouse (default: next to dormouse-bench, or else in the PATH)")
	port := flags.Uint16("port", 0, "the `PORT` of the web interface and the API (default: a free port)")
	return func(ctx context.Context, stdout io.Writer) error {
		path, err := findServer(*program)
		if err != nil {
			return err
		}
		// By default, these signals would end the process before it has deleted its folder.
		endings := []os.Signal{syscall.SIGQUIT}
		if !signal.Ignored(syscall.SIGHUP) { // nohup ignores it
			endings = append(endings, syscall.SIGHUP)
		}
		ctx, stop := signal.NotifyContext(ctx, endings...)
		defer stop()
		signal.Ignore(syscall.SIGPIPE) // a write to a closed pipe returns an error instead
		return demo.Run(ctx, path, *port, stdout)
	}
}

// findServer returns the absolute path of the program dormouse. If the user has named none, it prefers the
// program next to dormouse-bench, which belongs to the same release.
func findServer(named string) (string, error) {
	if named != "" {
		return filepath.Abs(named)
	}
	if self, err := os.Executable(); err == nil {
		if path, err := exec.LookPath(filepath.Join(filepath.Dir(self), "dormouse")); err == nil {
			return path, nil
		}
	}
	path, err := exec.LookPath("dormouse")
	if err != nil {
		return "", errors.New("cannot find the program dormouse next to dormouse-bench or in the PATH: specify it with --program")
	}
	return path, nil
}
