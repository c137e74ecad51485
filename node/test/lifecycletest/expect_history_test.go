package lifecycletest

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/changelog"
	"dormouse/actors/history"
	"dormouse/codec/series"
	"dormouse/codec/wire"
	"dormouse/internal/domain/records"
)

var copying = []records.LifeCycle{records.Move, records.Recover}

var _ = []bool{
	// A copy may pack measurements differently.
	expectInEach("measurements", copying, hasSameMeasurements),
	expectInEach("packed measurements", copying, hasSameMeasurements),
	expect("shapes", records.Erase, isKept),
	expect("events and cleared alarms", records.Takeover, isKept, addsSome),
	expect("open alarms", records.Release, split(having("dormouse_Rule_"), isDropped, isKept)),
	expect("open alarms", records.Replace, isDropped),
	// A move clears the alarms of the old tenant's rules, and notes that the others have been updated.
	expect("open alarms", records.Move, split(having("dormouse_Rule_"), isDropped, keepsMarkers)),
	// An update holds its image until the sweep of the row "firmware images".
	expect("bytes of files", records.Delete, split(having(subject.private("image")), isKept, isDropped)),
	expect("bytes of files", records.RemoveTenant, split(having("-image"), mayChange, isDropped)),
	expectExpiry("bytes of files", records.Delete),
	expectExpiry("bytes of files", records.RemoveTenant),
	// A recovery uploads the files again, and notes that the open alarms have been updated.
	expect("bytes of files", records.Recover, retains(subject.data("file"))),
	expect("files of events", records.Recover, retains(homeTenant)),
	expect("events and cleared alarms", records.Recover, split(having(subject.data("event")), keepsMarkers, isCopied)),
	expect("open alarms", records.Recover, keepsMarkers),
	expectInEach("events and alarms by time", copying, indexesEachReport),

	// The old tenant keeps its cut-off, so that the erased data cannot return there either.
	expect("cut-offs", records.Move, isKept, split(ofDevice("erased"), addsSome, addsSome)),
	expect("cut-offs", records.Erase, isRewritten, addsSome),
	expect("cut-offs", records.Recover, isCopied, inRow("cut-offs", split(isCutoffOfWanderer, addsSome, mayChange))),
	// The unfinished move ends first, and the fixtures' histories are so short that the new one needs no such record.
	expect("transfers of history", records.Move, isDropped),
	expect("changes", records.Erase, loses(subject.data("event"))),
}

// isCutoffOfWanderer selects the cut-off that a recovered device inherits from the tenant that has erased it.
func isCutoffOfWanderer(c change, r record) bool {
	return r.key == string(history.CutoffKey(homeTenant, c.Neighbour.device("wanderer").ID))
}

func hasSameMeasurements(c change) error {
	from, tenant := c.populated, homeTenant
	if c.cycle == records.Move {
		from, tenant = c.idle, otherTenant
	}
	want, err := decodeMeasurements(from.where(c.isConcerned))
	if err != nil {
		return err
	}
	got, err := decodeMeasurements(c.after.where(c.isConcerned))
	if err != nil {
		return err
	}
	for i := range want {
		want[i] = strings.Replace(want[i], homeTenant, tenant, 1)
		if c.cycle == records.Move {
			want[i] = changelog.BlankURLs(want[i])
		}
	}
	if !slices.Equal(got, want) {
		return fmt.Errorf("the measurements are\n%s\nand not\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return nil
}

// decodeMeasurements returns a sorted line for each measurement in the rows and chunks of a snapshot.
func decodeMeasurements(s snapshot) (lines []string, err error) {
	for _, r := range s.where(func(r record) bool { return r.class == wire.ClassMeasurement || r.class == wire.ClassChunk }) {
		key, _, err := series.ParseKey([]byte(r.key))
		if err != nil {
			return nil, err
		}
		points := []series.Point{{Time: key.Time}}
		if r.class == wire.ClassChunk {
			points, err = series.ParseChunk([]byte(r.value), key.Time, nil)
		} else {
			err = series.ParseRow([]byte(r.value), &points[0].Row)
		}
		if err != nil {
			return nil, err
		}
		for _, p := range points {
			lines = append(lines, fmt.Sprintf("%s %v %d %v %s", r.tenant, key.Device, p.Time, p.Values, p.Other))
		}
	}
	slices.Sort(lines)
	return lines, nil
}

// indexesEachReport checks that the index has an entry for each of the events and cleared alarms.
func indexesEachReport(c change) error {
	for _, r := range c.after.ofRow("events and cleared alarms").where(c.isConcerned) {
		key, tenant, err := series.ParseKey([]byte(r.key))
		if err != nil {
			return err
		}
		entry := binary.BigEndian.AppendUint16(nil, uint16(tenant))
		entry = append(entry, binary.BigEndian.AppendUint64(nil, uint64(key.Time))[2:]...)
		if c.to.count(string(entry)+string(wire.ObjectKey(key.Device))) == 0 {
			return fmt.Errorf("this record has no entry: %v", r)
		}
	}
	return nil
}
