package admin

import (
	"net/http/httptest"
	"os"
	"testing"
	"time"
)

// stalledClient accepts each write only after a pause.
type stalledClient struct {
	*httptest.ResponseRecorder
	pause    time.Duration
	deadline time.Time
}

func (c *stalledClient) SetWriteDeadline(t time.Time) error {
	c.deadline = t
	return nil
}

func (c *stalledClient) Write(b []byte) (int, error) {
	if !c.deadline.IsZero() && time.Until(c.deadline) < c.pause {
		return 0, os.ErrDeadlineExceeded
	}
	return c.ResponseRecorder.Write(b)
}

func TestAnExportWaitsForASlowClientButNotForever(t *testing.T) {
	for pause, isServed := range map[time.Duration]bool{10 * time.Minute: true, time.Hour: false} {
		client := &stalledClient{ResponseRecorder: httptest.NewRecorder(), pause: pause}
		_, err := newExportStream(client).Write([]byte("row\n"))
		if (err == nil) != isServed {
			t.Errorf("after a pause of %s, the write returns %v", pause, err)
		}
	}
}
