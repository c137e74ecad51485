package historyimport

import (
	"fmt"
	"os"

	"dormouse/node/api"
)

var errNoRoom = api.Refuse(api.ErrFull, "The node's disk has too little free space to sort this file. Import it in smaller parts.")

// tempFile is a file that is written once and then read. It has no name while it is open, so a kill leaves nothing behind.
type tempFile struct {
	file    *os.File
	size    int64
	hasRoom func(size int64) bool
}

func (s *Service) newTempFile() (*tempFile, error) {
	if err := os.MkdirAll(s.o.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("cannot create the folder for temporary files: %w", err)
	}
	file, err := os.CreateTemp(s.o.Dir, "")
	if err != nil {
		return nil, fmt.Errorf("cannot create a temporary file: %w", err)
	}
	_ = os.Remove(file.Name()) // discard tries again on a system that cannot remove an open file
	return &tempFile{file: file, hasRoom: s.o.HasRoom}, nil
}

// Write appends b. It fails before the file takes the space that the store needs.
func (f *tempFile) Write(b []byte) (int, error) {
	if !f.hasRoom(f.size + int64(len(b))) {
		return 0, errNoRoom
	}
	n, err := f.file.Write(b)
	f.size += int64(n)
	if err != nil {
		return n, fmt.Errorf("cannot write a temporary file: %w", err)
	}
	return n, nil
}

// discard frees the file's space. It ignores errors, because nothing in the file is needed any more.
func (f *tempFile) discard() {
	_ = f.file.Close()
	_ = os.Remove(f.file.Name())
}
