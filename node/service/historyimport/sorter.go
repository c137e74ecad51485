package historyimport

import (
	"bufio"
	"cmp"
	"container/heap"
	"encoding/binary"
	"fmt"
	"io"
	"slices"

	"dormouse/codec/series"
	"dormouse/codec/wire"
)

const (
	// runLength is the number of readings that are sorted in memory, where each takes 52 bytes.
	runLength = 1 << 18
	// smallRun is the number of readings from which on the memory for a whole run is allocated.
	smallRun = 1 << 12
	// mergeMemory is the size of the buffers through which all runs together are read.
	mergeMemory = 8 << 20
	// maxEncoded is more than the size of one encoded reading.
	maxEncoded = 64
)

// deviceKey orders the devices of a file. The upper half is the shard, and the lower half an index in catalog.devices.
type deviceKey uint64

func (k deviceKey) index() int { return int(uint32(k)) }

// reading is one value of a file. It holds no pointer, so the garbage collector does not scan a run.
type reading struct {
	device deviceKey
	time   int64
	row    uint32
	kind   uint32 // an index in catalog.kinds
	value  series.Number
	// deviceTime is source.Reading.DeviceTime.
	deviceTime int64
}

// sorter sorts any number of readings by device and time in bounded memory, and otherwise keeps their order. It writes
// sorted runs to a file, and merges them.
type sorter struct {
	file      *tempFile
	runLength int
	ends      []int64 // the offset behind each run in the file

	unsorted []reading
	order    []uint32 // indexes in unsorted
	places   []uint32 // by the index of the device; all zero between two runs
}

func (s *sorter) add(r reading) error {
	if len(s.unsorted) == smallRun { // growing step by step would leave several runs' worth of garbage
		s.unsorted = slices.Grow(s.unsorted, s.runLength-smallRun)
	}
	s.unsorted = append(s.unsorted, r)
	if len(s.unsorted) < s.runLength {
		return nil
	}
	return s.writeRun()
}

// finish writes the last run, and frees the memory for sorting.
func (s *sorter) finish() error {
	err := s.writeRun()
	*s = sorter{file: s.file, ends: s.ends}
	return err
}

// sortRun fills s.order. It first distributes the readings by device, after which those of most files are sorted already.
func (s *sorter) sortRun() {
	var devices []deviceKey
	for i := range s.unsorted {
		device := s.unsorted[i].device
		for device.index() >= len(s.places) {
			s.places = append(s.places, 0)
		}
		if s.places[device.index()] == 0 {
			devices = append(devices, device)
		}
		s.places[device.index()]++
	}
	slices.Sort(devices)
	start := uint32(0)
	for _, device := range devices {
		count := s.places[device.index()]
		s.places[device.index()] = start
		start += count
	}
	s.order = slices.Grow(s.order[:0], len(s.unsorted))[:len(s.unsorted)]
	for i := range s.unsorted {
		place := &s.places[s.unsorted[i].device.index()]
		s.order[*place] = uint32(i)
		*place++
	}
	byTime := func(a, b uint32) int {
		return cmp.Or(cmp.Compare(s.unsorted[a].time, s.unsorted[b].time), cmp.Compare(a, b))
	}
	start = 0
	for _, device := range devices {
		end := s.places[device.index()]
		slices.SortFunc(s.order[start:end], byTime)
		s.places[device.index()] = 0
		start = end
	}
}

// writeRun sorts the readings in memory and appends them to the file. Each has the differences of its device, time and row
// from those of the previous one, and then a series.Row with its kind, value and device time, preceded by the length.
func (s *sorter) writeRun() error {
	if len(s.unsorted) == 0 {
		return nil
	}
	s.sortRun()
	to := bufio.NewWriterSize(s.file, 64<<10)
	var previous reading
	encoded := make([]byte, 0, maxEncoded)
	row := series.Row{Values: make([]series.Number, 1)}
	for _, i := range s.order {
		r := &s.unsorted[i]
		encoded = binary.AppendUvarint(encoded[:0], uint64(r.device-previous.device))
		encoded = binary.AppendVarint(encoded, r.time-previous.time)
		encoded = binary.AppendVarint(encoded, int64(r.row)-int64(previous.row))
		lengthAt := len(encoded)
		row.Shape = r.kind + 1
		row.Values[0] = r.value
		row.Device = r.deviceTime
		encoded = row.Append(append(encoded, 0))
		encoded[lengthAt] = byte(len(encoded) - lengthAt - 1)
		_, _ = to.Write(encoded) // Flush returns the error
		previous = *r
	}
	err := to.Flush()
	s.unsorted = s.unsorted[:0]
	s.ends = append(s.ends, s.file.size)
	return err
}

// run reads one sorted run.
type run struct {
	reading // the current one
	number  int
	from    *io.SectionReader
	buffer  []byte
	unread  []byte // a part of buffer
	isRead  bool   // from has no further bytes
	decoded series.Row
}

// advance makes the next reading the current one, and returns false at the end of the run.
func (r *run) advance() (bool, error) {
	if len(r.unread) < maxEncoded && !r.isRead {
		kept := copy(r.buffer, r.unread)
		n, err := r.from.Read(r.buffer[kept:])
		if err != nil && err != io.EOF {
			return false, fmt.Errorf("cannot read a temporary file: %w", err)
		}
		r.unread = r.buffer[:kept+n]
		r.isRead = len(r.unread) < len(r.buffer)
	}
	if len(r.unread) == 0 {
		return false, nil
	}
	f := wire.NewFields(r.unread)
	r.device += deviceKey(f.Uvarint())
	r.time += f.Varint()
	r.row += uint32(f.Varint())
	err := series.ParseRow(f.Bytes(), &r.decoded)
	if err != nil || len(r.decoded.Values) != 1 {
		return false, fmt.Errorf("a temporary file is damaged: %w", series.ErrRecord)
	}
	r.kind = r.decoded.Shape - 1
	r.value = r.decoded.Values[0]
	r.deviceTime = r.decoded.Device
	r.unread = f.Rest()
	return true, nil
}

// runHeap implements heap.Interface, with the run that has the next reading on top.
type runHeap []*run

func (h runHeap) Len() int      { return len(h) }
func (h runHeap) Swap(i, j int) { h[i], h[j] = h[j], h[i] }
func (h *runHeap) Push(r any)   { *h = append(*h, r.(*run)) }

func (h runHeap) Less(i, j int) bool {
	a, b := h[i], h[j]
	if a.device != b.device {
		return a.device < b.device
	}
	return a.time < b.time || a.time == b.time && a.number < b.number
}

func (h *runHeap) Pop() any {
	last := (*h)[len(*h)-1]
	*h = (*h)[:len(*h)-1]
	return last
}

// each visits all readings in order. It can be called any number of times after finish.
func (s *sorter) each(visit func(*reading) error) error {
	var runs runHeap
	start := int64(0)
	for i, end := range s.ends {
		size := min(64<<10, mergeMemory/len(s.ends)) + maxEncoded
		r := &run{number: i, from: io.NewSectionReader(s.file.file, start, end-start), buffer: make([]byte, size)}
		if _, err := r.advance(); err != nil { // no run is empty
			return err
		}
		heap.Push(&runs, r)
		start = end
	}
	for len(runs) > 0 {
		if err := visit(&runs[0].reading); err != nil {
			return err
		}
		hasMore, err := runs[0].advance()
		switch {
		case err != nil:
			return err
		case hasMore:
			heap.Fix(&runs, 0)
		default:
			heap.Pop(&runs)
		}
	}
	return nil
}
