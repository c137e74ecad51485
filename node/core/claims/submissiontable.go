package claims

import (
	"sync"
	"time"
)

// The limits of a submissionTable.
const (
	// ResponseLife is how long the response to a submission is kept.
	ResponseLife = time.Minute
	// MaxResponseBytes is the size of the largest response that is kept.
	MaxResponseBytes = 1 << 20

	maxUserSubmissions, maxVisitorSubmissions     = 50_000, 5_000
	maxUserResponseBytes, maxVisitorResponseBytes = 32 << 20, 4 << 20
)

// submissionTable remembers submissions for as long as it has room, and their responses for ResponseLife.
type submissionTable struct {
	mu        sync.Mutex
	marks     *fairStore[mark]
	responses *fairStore[[]byte]
}

// mark is what remains of a submission when its response is gone.
type mark struct {
	browser, attempt string
	runsUntil        time.Time // zero once the submission has finished
	isRejected       bool
}

func newSubmissionTable() *submissionTable {
	return &submissionTable{
		marks:     newFairStore[mark](maxUserSubmissions, maxVisitorSubmissions),
		responses: newFairStore[[]byte](maxUserResponseBytes, maxVisitorResponseBytes),
	}
}

// begin returns what is known about a submission. If the submission is new and has an attempt, begin claims it for
// that attempt.
func (t *submissionTable) begin(s *Submission) Earlier {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, isKnown := t.marks.get(s.Key)
	response, hasResponse := t.responses.get(s.Key)
	switch {
	case !isKnown, m.isRejected && !hasResponse, m.attempt == s.Attempt:
		if s.Attempt != "" {
			t.responses.remove(s.Key)
			t.marks.put(s.Account, s.Key, mark{browser: s.Browser, attempt: s.Attempt, runsUntil: time.Now().Add(s.Limit)}, 1)
		}
		return Earlier{}
	case time.Now().Before(m.runsUntil):
		return Earlier{Found: true, Running: true}
	case hasResponse && m.browser == s.Browser:
		return Earlier{Found: true, Response: response}
	}
	return Earlier{Found: true}
}

func (t *submissionTable) finish(s *Submission, o Outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if o.Effect == Interrupted {
		t.marks.remove(s.Key)
		return
	}
	t.marks.put(s.Account, s.Key, mark{browser: s.Browser, attempt: s.Attempt, isRejected: o.Effect == Rejected}, 1)
	if len(o.Response) == 0 {
		return
	}
	t.responses.put(s.Account, s.Key, o.Response, len(o.Response))
	key, attempt := s.Key, s.Attempt // s may be part of a call's arguments, and the timer would keep their response alive
	time.AfterFunc(ResponseLife, func() { t.dropResponse(key, attempt) })
}

// dropResponse forgets the response to an attempt, unless a later attempt has replaced it.
func (t *submissionTable) dropResponse(key, attempt string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	m, isKnown := t.marks.get(key)
	if !isKnown || m.attempt == attempt {
		t.responses.remove(key)
	}
}
