package devicechange

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
)

const (
	// MediaEvents is the media type of a response that has one [Event] in each line.
	MediaEvents = "application/x-ndjson"
	// MaxFailures is the number of failures that a [Report] lists. The events list all of them.
	MaxFailures = 100
)

// Progress counts the devices of a plan by their outcome.
type Progress struct {
	Changed   int64 `json:"changed"`
	Failed    int64 `json:"failed"`
	Remaining int64 `json:"remaining"`
}

// String returns a sentence about a change that is running.
func (p Progress) String() string {
	text := fmt.Sprintf("%d of %s done", p.Changed, human.Count(p.Changed+p.Failed+p.Remaining, "device"))
	if p.Failed > 0 {
		text += fmt.Sprintf(", %d failed", p.Failed)
	}
	return text + "."
}

// Failure says why one device was not changed.
type Failure struct {
	ID       string `json:"id"`
	Endpoint string `json:"endpoint"`
	Message  string `json:"message"`
}

// Report is the result of a request that has worked through its whole plan.
type Report struct {
	Progress
	Summary  string    `json:"summary"`
	Failures []Failure `json:"failures,omitempty"`
}

// Event is one line of a streamed response, and has exactly one of its fields. The first event has the plan, and the last has
// the report or the error.
type Event struct {
	Plan     []string        `json:"plan,omitempty"` // the summary and the effects
	Progress *Progress       `json:"progress,omitempty"`
	Failure  *Failure        `json:"failure,omitempty"`
	Report   *Report         `json:"report,omitempty"`
	Error    *platform.Fault `json:"error,omitempty"`
}

// ErrInterrupted means that a streamed response has ended before its report.
var ErrInterrupted = errors.New("the response ended before the change was complete")

// Result returns the outcome of a streamed response whose last event is e.
func (e *Event) Result() (*Report, error) {
	switch {
	case e.Error != nil:
		return nil, errors.New(e.Error.Message)
	case e.Report == nil:
		return nil, ErrInterrupted
	}
	return e.Report, nil
}

// ReadEvents passes each event of a streamed response to visit, and returns the outcome.
func ReadEvents(response io.Reader, visit func(*Event)) (*Report, error) {
	lines := json.NewDecoder(bufio.NewReader(response))
	for {
		var e Event
		if err := lines.Decode(&e); err != nil {
			return nil, ErrInterrupted
		}
		visit(&e)
		if e.Report != nil || e.Error != nil {
			return e.Result()
		}
	}
}
