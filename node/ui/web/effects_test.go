package web

import (
	"net/http"
	"net/url"
	"testing"
	"time"
)

func TestAConfirmationKeepsTheTimeOfTheFirstSubmission(t *testing.T) {
	first := time.Date(2027, 1, 9, 12, 0, 0, 5, time.UTC)
	v := &Visit{Request: &http.Request{PostForm: url.Values{}}}
	for _, now := range []time.Time{first, first.Add(time.Minute)} {
		v.Clock.Now = now
		if got := SubmissionTime(v); !got.Equal(first) {
			t.Errorf("at %v, the form counts as submitted at %v", now, got)
		}
	}
}
