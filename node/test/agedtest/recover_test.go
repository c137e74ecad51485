package agedtest

import (
	"cmp"
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/codec/platform"
)

// BenchmarkRecover deletes a hundredth of the fleet, and recovers it from a backup while the other devices send.
func BenchmarkRecover(b *testing.B) {
	program := servertest.Build(b)
	devices := cmp.Or(*devicesFlag, fullDevices)
	deleted := devices / 100
	data := b.TempDir()
	n := startNode(b, program, data, time.Now())
	check(b, api.MapTemperature(b.Context(), n.API()))
	n.join(devices, false)
	n.round()
	check(b, n.Stop())
	names := loadPast(b, data, time.Now().Add(-time.Hour).Truncate(time.Hour), 365*day)
	n = startNode(b, program, data, time.Now())
	n.join(devices-deleted, false) // only the others send
	scratch := b.TempDir()
	r := backupRun{node: n, program: program, env: []string{"TMPDIR=" + scratch}, age: "365 days"}
	directory := b.TempDir()
	r.command("backup", func() {}, "backup", "--api", r.API(), directory)
	report("  size", megabytesIn(directory), "MB")

	args := []string{"devices", "recover", "--api", r.API(), "--confirm", "recover-devices", directory}
	for i := range deleted {
		name := fmt.Sprint(namePrefix, devices-1-i)
		_, err := api.Call(b.Context(), http.MethodDelete, r.API()+platform.ObjectsPath+"/"+names[name].String(), nil)
		check(b, err)
		args = append(args, name)
	}
	before := megabytesIn(r.Data())
	var temporary float64
	var output string
	r.besideSends(func() {
		_, output = r.command(fmt.Sprintf("recovery of %d devices", deleted), func() { temporary = max(temporary, megabytesIn(scratch)) }, args...)
	})
	_, counts, _ := strings.Cut(output, "Readings added:")
	var readings int
	_, err := fmt.Sscan(counts, &readings)
	if err != nil || readings < deleted*365*24 {
		b.Fatalf("the history is incomplete: %s", output)
	}
	report("  readings", float64(readings), "")
	report("  temporary files of the command", temporary, "MB")
	report("  growth of the node's data directory", megabytesIn(r.Data())-before, "MB")
}

// megabytesIn returns the size of the files below a folder, of which some may disappear meanwhile.
func megabytesIn(folder string) (size float64) {
	_ = filepath.WalkDir(folder, func(path string, _ fs.DirEntry, _ error) error {
		info, err := os.Lstat(path)
		if err == nil && info.Mode().IsRegular() {
			size += float64(info.Size()) / 1e6
		}
		return nil
	})
	return size
}
