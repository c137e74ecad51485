package releases

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"

	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/core/readingfile"
	"dormouse/node/service/historyimport"
)

// storeArchive writes a Parquet archive. The archive has lost the reading 31 through an erasure, and is the only copy of
// the reading 41, whose device has been deleted. After the archive's last run, the release erases the reading 32,
// replaces 33 with 35, and stores the late reading 36. The next run must apply these three changes.
func (v *visit) storeArchive() {
	v.configure("archived", "")
	v.addReadings("archived", reading{96, 31}, reading{72, 32}, reading{48, 33}, reading{24, 34})
	const withKey = `{"endpointId":"deleted","securityMode":"PSK","lwm2mPskId":"deleted","lwm2mPskKey":"%x"}` // its deletion leaves a record
	v.Devices["deleted"] = Device{ID: v.post(platform.RegistrationsPath, withKey, preSharedKey)}
	v.addReadings("deleted", reading{48, 41})
	v.site.Archive()
	v.expectArchived(31, 32, 33, 34, 41)

	v.erase("archived", 84)
	v.do(http.MethodDelete, platform.ObjectsPath+"/"+v.Devices["deleted"].ID, "")
	v.site.Archive()
	v.expectArchived(32, 33, 34, 41)

	v.erase("archived", 60)
	v.importReadings("archived", historyimport.Totals{Added: 1, Replaced: 1}, reading{48, 35})
	v.addReadings("archived", reading{47, 36})
	v.watch(v.readingsPath("archived"))
}

// resumeArchive continues the release's archive. Afterwards, the archive must have each reading of the cluster once, and
// the reading of the deleted device. A further run must not change that.
func (v *visit) resumeArchive() {
	v.expectArchived(32, 33, 34, 41)
	v.addReadings("archived", reading{23, 37})
	if v.Restored {
		v.site.Archive("--take-over")
	} else {
		v.site.Archive()
	}
	v.expectArchiveIsComplete()
	v.site.Archive()
	v.expectArchiveIsComplete()
}

// expectArchiveIsComplete compares the archive with the exports of the tenants that have readings.
func (v *visit) expectArchiveIsComplete() {
	v.t.Helper()
	v.expectArchived(34, 35, 36, 37, 41)
	for _, tenant := range []string{"acme", waterUtility} {
		export := must[[]byte](v.t)(administratorOf(v.t, v.site.API, tenant).get(api.MeasurementExportPath + "?format=parquet"))
		surplus := map[readingfile.Row]int{}
		for _, row := range v.archivedRows(tenant) {
			surplus[row]++
		}
		for _, row := range v.parseRows(export) {
			surplus[row]--
		}
		maps.DeleteFunc(surplus, func(row readingfile.Row, count int) bool { return count == 0 || row.Source == v.Devices["deleted"].ID })
		if len(surplus) > 0 {
			v.t.Errorf("the archive of %s has these rows more or less often than the cluster: %.2000s", tenant, fmt.Sprint(surplus))
		}
	}
}

// expectArchived checks the values that the archive has for the devices of storeArchive, in ascending order.
func (v *visit) expectArchived(want ...int) {
	v.t.Helper()
	var got []int
	for _, row := range v.archivedRows(waterUtility) {
		if row.Source == v.Devices["archived"].ID || row.Source == v.Devices["deleted"].ID {
			got = append(got, int(row.Value.Float64()))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		v.t.Errorf("the archive has the readings %v, not %v", got, want)
	}
}

// archivedRows returns the rows of all of a tenant's files in the archive.
func (v *visit) archivedRows(tenant string) (rows []readingfile.Row) {
	v.t.Helper()
	pattern := filepath.Join(v.site.ArchiveFolder, "tenant="+tenant, "day=*", "readings.parquet")
	for _, name := range must[[]string](v.t)(filepath.Glob(pattern)) {
		rows = append(rows, v.parseRows(must[[]byte](v.t)(os.ReadFile(name)))...)
	}
	if len(rows) == 0 {
		v.t.Fatalf("the archive has no readings of %s", tenant)
	}
	return rows
}

// parseRows returns the rows of a Parquet file. It leaves out the names of devices, because an archive keeps the name
// that a device had when its day was written.
func (v *visit) parseRows(file []byte) (rows []readingfile.Row) {
	v.t.Helper()
	reader := must[*readingfile.Reader](v.t)(readingfile.NewReader(bytes.NewReader(file), int64(len(file))))
	for {
		var row readingfile.Row
		err := reader.Read(&row)
		if errors.Is(err, io.EOF) {
			return rows
		}
		check(v.t, err)
		row.DeviceName = ""
		rows = append(rows, row)
	}
}
