package backup

import (
	"bufio"
	"encoding/json"
	"errors"
	"io"
	"iter"
	"slices"
	"strings"

	"dormouse/node/api"
	"dormouse/persistence/archive"
)

// Request is the JSON body with which a client requests a backup. An empty body requests a full backup.
type Request struct {
	Have []archive.ID `json:"have"` // chunks that the client already has, at most archive.MaxChunks

	Follows  Stored `json:"follows,omitzero"`
	Progress bool   `json:"progress,omitempty"` // the stream is to contain reports of archive.Progress
}

// MaxHave is the length to which a client shortens Request.Have if a proxy rejects the whole list.
const MaxHave = 1 << 20

// Body returns a reader that streams the request as JSON, so that a long list of chunk IDs need not fit in memory. The
// IDs from the iterator, which may be nil, are listed after those in r.Have. The caller must close the reader.
func (r Request) Body(have iter.Seq[archive.ID]) io.ReadCloser {
	body, to := io.Pipe()
	written := make(chan struct{})
	go func() {
		defer close(written)
		to.CloseWithError(r.write(bufio.NewWriterSize(to, 64<<10), have))
	}()
	return requestBody{body, written}
}

type requestBody struct {
	io.ReadCloser
	written chan struct{}
}

// Close closes the body and waits for the goroutine that generates it to exit. Afterwards the iterator that was passed
// to Request.Body is no longer in use.
func (b requestBody) Close() error {
	err := b.ReadCloser.Close()
	<-b.written
	return err
}

func (r Request) write(to *bufio.Writer, more iter.Seq[archive.ID]) error {
	lists := []iter.Seq[archive.ID]{slices.Values(r.Have)}
	if more != nil {
		lists = append(lists, more)
	}
	r.Have = []archive.ID{}
	text, err := json.Marshal(r)
	if err != nil {
		return err
	}
	before, after, _ := strings.Cut(string(text), "]")
	_, _ = to.WriteString(before) // the writer repeats an error in every later call
	separator := ""
	for _, list := range lists {
		for id := range list {
			if _, err := to.WriteString(separator + `"` + id.String() + `"`); err != nil {
				return err
			}
			separator = ","
		}
	}
	_, _ = to.WriteString("]" + after)
	return to.Flush()
}

// parsedRequest is a Request in the compact form in which a node holds it.
type parsedRequest struct {
	have          archive.IDSet // chunks that the client already has or that were sent
	listed        int           // the number of IDs in the request
	follows       Stored
	wantsProgress bool
}

// maxBetweenIDs is the maximum number of bytes that a request may have before, between or after the IDs of chunks.
// It limits the memory of the JSON decoder.
const maxBetweenIDs = 1 << 20

var errRequestSyntax = api.Refuse(api.ErrBadRequest, `The body must be empty, or {"have":[…]} with IDs of chunks.`)

// readRequest parses a client's Request without holding its text in memory.
func readRequest(from io.Reader) (r parsedRequest, err error) {
	limited := &io.LimitedReader{R: from, N: maxBetweenIDs}
	d := json.NewDecoder(limited)
	err = readElements(d, '{', func() error { return r.readField(d, limited) })
	_, end := d.Token()
	switch isEmpty := errors.Is(err, io.EOF) && d.InputOffset() == 0; {
	case limited.N == 0 || r.listed > archive.MaxChunks:
		return r, api.Refuse(api.ErrTooLarge, "A request must not list more than %d chunks, or contain more than 1 MiB of other text.", archive.MaxChunks)
	case err != nil && !isEmpty || !errors.Is(end, io.EOF):
		return r, errRequestSyntax
	}
	return r, nil
}

func (r *parsedRequest) readField(d *json.Decoder, limited *io.LimitedReader) error {
	token, err := d.Token()
	if err != nil {
		return err
	}
	switch name, _ := token.(string); strings.ToLower(name) {
	case "follows":
		return d.Decode(&r.follows)
	case "progress":
		return d.Decode(&r.wantsProgress)
	case "have":
		var id archive.ID
		return readElements(d, '[', func() error {
			r.listed++
			if r.listed > archive.MaxChunks || d.Decode(&id) != nil {
				return errRequestSyntax
			}
			r.have.Add(id)
			limited.N = maxBetweenIDs
			return nil
		})
	}
	return d.Decode(new(json.RawMessage))
}

// readElements consumes the next JSON object or array from d, which must begin with the delimiter opening. It calls
// read to consume each field or element. A JSON null counts as empty.
func readElements(d *json.Decoder, opening json.Delim, read func() error) error {
	if token, err := d.Token(); err != nil || token == nil {
		return err
	} else if token != opening {
		return errRequestSyntax
	}
	for d.More() {
		if err := read(); err != nil {
			return err
		}
	}
	_, err := d.Token()
	return err
}
