// Package demo runs a temporary node with a simulated town of water meters, for `dormouse-bench demo`.
//
// The node is an ordinary process that knows nothing of the demo. Its configuration arrives through the
// dormouse commands, and all readings arrive from simulated devices over DTLS.
package demo

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"time"
)

const (
	// patience limits each wait for the town. Even a slow machine needs much less time.
	patience = 5 * time.Minute
	// neededSpace is the free disk space, in bytes, without which the demo does not start. The data is
	// small, but the node's store reserves up to 70 MiB for each of its write-ahead logs.
	neededSpace = 750 << 20
)

// Run runs the demo until the context ends, the node exits, or a write to out fails. It then stops everything
// that it has started, and deletes its folder. The argument program is the absolute path of dormouse,
// and port is the port of the web interface, or 0 for a free one.
func Run(ctx context.Context, program string, port uint16, out io.Writer) error {
	folder, err := makeFolder(os.TempDir(), neededSpace)
	if err != nil && os.Getenv("TMPDIR") == "" {
		// On many systems, /tmp is a small file system in memory.
		if other, failed := makeFolder("/var/tmp", neededSpace); failed == nil {
			folder = other
			err = nil
		}
	}
	if err != nil {
		return fmt.Errorf("cannot create the demo's folder: %w; set TMPDIR to another folder", err)
	}
	err = runIn(ctx, program, folder, port, out)
	if ctx.Err() != nil {
		err = nil // the user has interrupted whichever step was running
	}
	err = errors.Join(err, os.RemoveAll(folder))
	if err == nil {
		fmt.Fprintln(out, "\nThe demo has stopped, and its data is deleted.") // the terminal may be gone
	}
	return err
}

// makeFolder creates a private folder in parent if that has enough free bytes, and returns its absolute path.
func makeFolder(parent string, needed uint64) (string, error) {
	parent, err := filepath.Abs(parent)
	if err != nil {
		return "", err
	}
	var disk syscall.Statfs_t
	if err := syscall.Statfs(parent, &disk); err != nil {
		return "", fmt.Errorf("%s: %w", parent, err)
	}
	if free := disk.Bavail * uint64(disk.Bsize); free < needed {
		return "", fmt.Errorf("%s has %d MiB of free space, but the demo needs %d MiB", parent, free>>20, needed>>20)
	}
	return os.MkdirTemp(parent, "dormouse-demo-")
}

// runIn runs the node and the meters. When both have stopped, it returns the first reason to stop.
func runIn(ctx context.Context, program, folder string, port uint16, out io.Writer) (err error) {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	say := func(format string, args ...any) {
		if _, err := fmt.Fprintf(out, format+"\n", args...); err != nil {
			fail(err)
		}
	}

	say("Starting a temporary node in %s.", folder)
	tiles, stopTiles, err := startTileServer()
	if err != nil {
		return err
	}
	defer stopTiles()
	say("Serving the streets for its map on %s.", strings.TrimPrefix(tiles, "http://"))
	n, err := startNode(ctx, program, folder, port, tileFlags(tiles))
	if err != nil {
		fail(err)
		return context.Cause(ctx)
	}
	defer func() { err = errors.Join(err, n.stop()) }()

	var running sync.WaitGroup
	running.Go(func() {
		t := newTown(time.Now())
		say("Adding %d simulated water meters, which upload two months of readings over DTLS.", len(t))
		if err := n.setUp(ctx, t); err != nil {
			fail(err)
			return
		}
		running.Go(func() { fail(n.runMeters(ctx, t)) })
		if err := n.present(ctx, t, say); err != nil {
			fail(err)
		}
	})
	select {
	case <-ctx.Done():
	case <-n.Ended():
		fail(fmt.Errorf("the node has exited unexpectedly; its last output was %q", n.Said()))
	}
	running.Wait()
	return context.Cause(ctx)
}
