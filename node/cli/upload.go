package cli

import (
	"io"
	"net/http"
	"os"
)

// upload is an http.RoundTripper that sends a file of any size as the body of a request, and shows the progress. A regular
// file can be sent again, which a confirmation at the terminal needs.
type upload struct {
	node     *nodeAPI
	file     io.Reader
	progress *byteProgress
}

// RoundTrip implements http.RoundTripper.
func (u upload) RoundTrip(request *http.Request) (*http.Response, error) {
	request = request.Clone(request.Context())
	request.Header.Set("Expect", "100-continue") // the node can refuse the request before the file is sent
	request.Body = &sentBytes{source: u.file, progress: u.progress}
	rest := restOfRegularFile(u.file)
	if rest != nil {
		request.ContentLength = rest.Size()
		request.GetBody = func() (io.ReadCloser, error) {
			return &sentBytes{source: io.NewSectionReader(rest, 0, rest.Size()), total: rest.Size(), progress: u.progress}, nil
		}
		request.Body, _ = request.GetBody()
	}
	return u.node.RoundTrip(request)
}

// restOfRegularFile returns what has not been read of a regular file, or nil for a pipe or any other reader.
func restOfRegularFile(r io.Reader) *io.SectionReader {
	file, isFile := r.(*os.File)
	if !isFile {
		return nil
	}
	info, statErr := file.Stat()
	offset, seekErr := file.Seek(0, io.SeekCurrent)
	if statErr != nil || seekErr != nil || !info.Mode().IsRegular() {
		return nil
	}
	return io.NewSectionReader(file, offset, info.Size()-offset)
}

// sentBytes reports how much of its source has been read.
type sentBytes struct {
	source      io.Reader
	done, total int64
	progress    *byteProgress
}

func (s *sentBytes) Read(p []byte) (int, error) {
	n, err := s.source.Read(p)
	s.done += int64(n)
	s.progress.update(s.done, s.total)
	return n, err
}

// Close leaves the source open.
func (s *sentBytes) Close() error { return nil }
