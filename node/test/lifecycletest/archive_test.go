package lifecycletest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/codec/ids"
	"dormouse/internal/domain/records"
	"dormouse/node/core/readingfile"
)

// checkArchive updates a copy of the Parquet archive after the life cycle, and compares its readings with their row.
func (o *outcome) checkArchive(t *testing.T, end state) {
	dir := copyFolder(t, o.archive)
	before := readArchive(t, dir)
	command := []string{"archive", dir}
	if o.cycle == records.Restore {
		command = append(command, "--take-over")
	}
	o.simulate(t, records.Declared, end.resuming(historyService), func(s *simulation) { s.run(command...) })
	after := readArchive(t, dir)

	archived := *o
	archived.start = before
	c := change{&archived, before.where(o.isConcerned), after.where(o.isConcerned)}
	if len(c.from) == 0 {
		t.Fatalf("The archive has no reading that %v concerns.", o.cycle)
	}
	row := c.from[0].row
	bystanders := before.where(func(r record) bool { return !o.isConcerned(r) })
	err := errors.Join(assertionOf(row, o.cycle)(c), checkUntouched(bystanders, before, after))
	if len(after) > len(bystanders)+len(c.to) || len(c.to) > len(c.from) {
		err = errors.Join(err, errors.New("readings have been archived a second time"))
	}
	if err != nil {
		t.Errorf("%v does not do what the row %q declares (%v): %v", o.cycle, row.Name, c, err)
	}
}

// readArchive returns a record for each archived reading.
func readArchive(t *testing.T, dir string) (all snapshot) {
	for _, path := range must[[]string](t)(filepath.Glob(filepath.Join(dir, "tenant=*", "day=*", "*.parquet"))) {
		tenant := strings.TrimPrefix(filepath.Base(filepath.Dir(filepath.Dir(path))), "tenant=")
		content := must[[]byte](t)(os.ReadFile(path))
		file := must[*readingfile.Reader](t)(readingfile.NewReader(bytes.NewReader(content), int64(len(content))))
		for {
			var reading readingfile.Row
			err := file.Read(&reading)
			if errors.Is(err, io.EOF) {
				break
			}
			check(t, err)
			source := device{ID: must[ids.Object](t)(ids.ParseObject(reading.Source))}
			key := fmt.Sprint(source.key(), " ", tenant, " ", reading.Time, " ", reading.Series)
			all = append(all, record{
				address: address{class: records.Outside, key: key}, row: records.Declared.Find(records.Outside, nil),
				value: reading.Value.String(), tenant: tenant,
			})
		}
	}
	return all
}
