package consumption

import (
	"bufio"
	"cmp"
	"encoding/binary"
	"fmt"
	"io"
	"os"
	"slices"

	"dormouse/codec/ids"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
)

const (
	// runBytes is the memory that a sorter fills with devices before it writes them to its file.
	runBytes = 1 << 20
	// deviceBytes is the memory that a device takes besides its texts.
	deviceBytes = 48
)

// device is a device that a query has selected.
type device struct {
	id         ids.Object
	name       string
	attributes attributeList
}

// compareDevices orders devices as the device list does, so that meter-9 comes before meter-10.
func compareDevices(a, b device) int {
	return cmp.Or(search.CompareTexts(a.name, b.name), cmp.Compare(a.id, b.id))
}

// sorter sorts any number of devices in little memory. It writes sorted runs to a temporary file, and merges them.
//
// Paging through a search in the order of names would need no file. However, each page would scan all devices, and a
// device that is renamed meanwhile could be omitted or repeated.
type sorter struct {
	dir  string
	file *os.File            // nil until a run is written
	runs []*io.SectionReader // the parts of file
	size int64               // of file

	latest      []device // the devices that are not in the file
	latestBytes int
}

func (s *sorter) add(d device) error {
	s.latest = append(s.latest, d)
	s.latestBytes += deviceBytes + len(d.name) + len(d.attributes)
	if s.latestBytes < runBytes {
		return nil
	}
	err := s.writeRun()
	if err != nil {
		return fmt.Errorf("cannot write the temporary file of an export: %w", err)
	}
	return nil
}

// writeRun moves the latest devices to the file. Each has its length, its ID, its name with its length, and its
// attributes.
func (s *sorter) writeRun() (err error) {
	if s.file == nil {
		s.file, err = os.CreateTemp(s.dir, "consumption-")
		if err != nil {
			return err
		}
		_ = os.Remove(s.file.Name()) // a kill then leaves nothing behind; close tries again
	}
	slices.SortFunc(s.latest, compareDevices)
	to := bufio.NewWriterSize(s.file, 64<<10)
	start := s.size
	var record, framed []byte
	for _, d := range s.latest {
		record = append(wire.AppendText(d.id.Append(record[:0]), d.name), d.attributes...)
		framed = append(binary.AppendUvarint(framed[:0], uint64(len(record))), record...)
		_, _ = to.Write(framed) // Flush returns the error
		s.size += int64(len(framed))
	}
	s.runs = append(s.runs, io.NewSectionReader(s.file, start, s.size-start))
	s.latest = s.latest[:0]
	s.latestBytes = 0
	return to.Flush()
}

// each visits all devices in order, and stops at the first error. Calls may be nested.
func (s *sorter) each(visit func(device) error) error {
	slices.SortFunc(s.latest, compareDevices)
	var open []*run // sorted by their current devices
	advance := func(r *run) error {
		found, err := r.advance()
		if err != nil {
			return fmt.Errorf("cannot read the temporary file of an export: %w", err)
		}
		if found {
			at, _ := slices.BinarySearchFunc(open, r, func(a, b *run) int { return compareDevices(a.current, b.current) })
			open = slices.Insert(open, at, r)
		}
		return nil
	}
	err := advance(&run{inMemory: s.latest})
	for i := 0; i < len(s.runs) && err == nil; i++ {
		err = advance(&run{inFile: bufio.NewReader(io.NewSectionReader(s.runs[i].Outer()))})
	}
	for len(open) > 0 && err == nil {
		first := open[0]
		open = slices.Delete(open, 0, 1)
		err = visit(first.current)
		if err == nil {
			err = advance(first)
		}
	}
	return err
}

// close frees the file's space. It ignores errors, because nothing in the file is needed any more.
func (s *sorter) close() {
	if s.file != nil {
		_ = s.file.Close()
		_ = os.Remove(s.file.Name())
	}
}

// run reads sorted devices, either from the file or from memory.
type run struct {
	current  device
	inMemory []device
	inFile   *bufio.Reader
}

// advance makes the next device the current one, and returns false at the end of the run.
func (r *run) advance() (found bool, err error) {
	if r.inFile == nil {
		found = len(r.inMemory) > 0
		if found {
			r.current = r.inMemory[0]
			r.inMemory = r.inMemory[1:]
		}
		return found, nil
	}
	length, err := binary.ReadUvarint(r.inFile)
	if err == io.EOF {
		return false, nil
	} else if err != nil {
		return false, err
	}
	record := make([]byte, length)
	_, err = io.ReadFull(r.inFile, record)
	if err != nil {
		return false, err
	}
	name, attributes := cutText(string(record[8:]))
	r.current = device{ids.Object(binary.BigEndian.Uint64(record)), name, attributeList(attributes)}
	return true, nil
}
