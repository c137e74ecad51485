package agedtest

import (
	"fmt"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/codec/platform"
	"dormouse/node/app/apptest"
)

// BenchmarkRecover deletes a hundredth of the fleet, and recovers it from a backup while the other devices send.
func BenchmarkRecover(b *testing.B) {
	program := servertest.Build(b)
	s := openStoresOfAge(b, program, b.TempDir(), 365*day)
	deleted := s.Devices / 100
	s.Devices -= deleted // only the others send
	scratch := b.TempDir()
	r := backupRun{node: s.start(b, program, agedDir), program: program, env: []string{"TMPDIR=" + scratch}, age: "365 days"}
	directory := b.TempDir()
	r.command("backup", func() {}, "backup", "--api", r.API(), directory)
	report("  size", megabytesIn(directory), "MB")

	args := []string{"devices", "recover", "--api", r.API(), "--confirm", "recover-devices", directory}
	for i := range deleted {
		name := fmt.Sprint(namePrefix, s.Devices+i)
		body, err := api.Call(b.Context(), http.MethodGet, r.API()+"/identity/externalIds/"+platform.Serial+"/"+name, nil)
		check(b, err)
		device, err := apptest.DecodeExternalID(body)
		check(b, err)
		_, err = api.Call(b.Context(), http.MethodDelete, r.API()+platform.ObjectsPath+"/"+device.Object.String(), nil)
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
