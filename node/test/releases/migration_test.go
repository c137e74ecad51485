package releases

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"dormouse/codec/format"
	"dormouse/node/app/apptest"
)

// expectRefusal starts a member of a cluster below the lowest format level without --migrate. The member must exit
// without changing a byte, and name both ways to continue.
func expectRefusal(t *testing.T, n *node) {
	data := filepath.Join(n.folder, "cluster", n.name)
	before := maps.Collect(readFiles(t, data))
	n.start()
	check(t, apptest.Eventually(func() error {
		if !n.hasEnded() {
			return fmt.Errorf("%s runs without --migrate", n.name)
		}
		return nil
	}))
	message := n.log.String()
	if n.status == nil || !strings.Contains(message, "0.7.0") || !strings.Contains(message, "--migrate") {
		t.Errorf("%s ended with %v, and said: %s", n.name, n.status, message)
	}
	after := maps.Collect(readFiles(t, data))
	if !maps.EqualFunc(before, after, bytes.Equal) {
		t.Errorf("%s changed its files from %q to %q", n.name, slices.Sorted(maps.Keys(before)), slices.Sorted(maps.Keys(after)))
	}
}

// killMigratingMember starts one member with --migrate, and kills it. The migration cannot be complete by then, because
// the other members are not running.
func killMigratingMember(n *node) {
	n.start("--migrate")
	n.await(func() error {
		if !strings.Contains(n.log.String(), "migrating the data") {
			return errors.New("the member has not begun to migrate")
		}
		_, err := n.api.Do(http.MethodGet, "/readyz", "")
		return err
	})
	n.kill()
}

// killSingleNodeWhileItStarts kills a single node after its first write, starts it again and kills it after its second
// write, and so on until one start has finished. Each start must get as far as the one before, and no data may be lost.
func killSingleNodeWhileItStarts(t *testing.T, f fixture) {
	d, n := f.load(t, "single"), newSingle(t, f.program, f.folder)
	Serve(t, n.site())
	f.clock.DelayDisk(0, 10*time.Millisecond) // this separates the writes, so that a kill can fall between them
	hasStarted := false
	for writes := 1; !hasStarted; writes++ {
		hasStarted = startAndKillAfter(n, writes)
	}
	f.clock.DelayDisk(0, 0)
	n.start()
	n.awaitReady()
	n.awaitLevel(levelAfterOpening(d))
	d.Compare(t, "after the interrupted starts", n.api)
}

// startAndKillAfter starts a single node, and kills it once its data directory has changed a number of times, or once
// it has started. It reports whether the node had started.
func startAndKillAfter(n *node, changes int) (hasStarted bool) {
	data := filepath.Join(n.folder, "single")
	seen := describeFiles(n.t, data)
	n.start()
	defer n.kill()
	for changes > 0 {
		select {
		case <-n.ended:
			n.t.Fatalf("the node cannot repeat its start: %v", n.status)
		case <-time.After(2 * time.Millisecond):
		}
		if strings.Contains(n.log.String(), "serving HTTP") {
			return true
		}
		now := describeFiles(n.t, data)
		if now != seen {
			seen = now
			changes--
		}
	}
	return false
}

// describeFiles returns the names, sizes and modification times of the files in a folder.
func describeFiles(t *testing.T, folder string) string {
	var description strings.Builder
	for _, entry := range must[[]os.DirEntry](t)(os.ReadDir(folder)) {
		info, err := entry.Info()
		if err == nil { // the node may have removed the file
			fmt.Fprintln(&description, info.Name(), info.Size(), info.ModTime().UnixNano())
		}
	}
	return description.String()
}

// levelAfterOpening returns the format level that is in force once today's program has opened the data.
func levelAfterOpening(d *Data) int { return max(d.Level, int(format.LowestInForce)) }
