package subscriptions

import (
	"context"
	"errors"
	"io"
	"net/http"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/target"
)

var restart = target.Command{Device: "7", Payload: []byte(`{"requestId":"r","c8y_Restart":{}}`)}

// newSubmitter has an API that answers POSTs with some statuses in turn, and then with the last.
func newSubmitter(t *testing.T, posts *int, statuses ...int) *CommandSubmitter {
	handler := func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			return
		}
		body, _ := io.ReadAll(r.Body)
		if string(body) != `{"requestId":"r","c8y_Restart":{},"deviceId":"7"}` || r.Header.Get("Idempotency-Key") != "r" || api.Caller(r.Context()).User != "ann" {
			t.Errorf("posted %s with %v", body, r.Header)
		}
		w.WriteHeader(statuses[min(*posts, len(statuses)-1)])
		*posts++
	}
	return &CommandSubmitter{Tenant: "acme", Delayed: func(string) {}, API: &CommandAPI{
		Handler: http.HandlerFunc(handler), Admit: func(*access.Principal) error { return nil },
		Login: func(access.Secret) (access.Principal, error) {
			return access.Principal{Tenant: "acme", Home: "acme", User: "ann", Permissions: access.OperationCreate}, nil
		},
	}}
}

func TestBusyIsTriedAgainAndTheRestIsRefused(t *testing.T) {
	for _, c := range []struct {
		statuses []int
		posts    int
		refusal  string
	}{
		{[]int{201}, 1, ""},
		{[]int{503, 503, 507, 500, 503, 503, 503, 201}, 8, ""},
		{[]int{429}, 1, `"requestId":"r","status":429`},
		{[]int{503, 403}, 2, `"status":403`},
		{[]int{500}, maxFaults, `"status":500`},
	} {
		synctest.Test(t, func(t *testing.T) {
			posts := 0
			m, err := newSubmitter(t, &posts, c.statuses...).Submit(t.Context(), restart)
			if err != nil || posts != c.posts || (m == nil) != (c.refusal == "") || m != nil && !strings.Contains(string(m.Data), c.refusal) {
				t.Errorf("%v: %d posts, %+v, %v", c.statuses, posts, m, err)
			}
		})
	}
}

func TestTenantsRateDelaysACommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		posts, free := 0, time.Now().Add(time.Minute)
		s := newSubmitter(t, &posts, 201)
		s.API.Admit = func(*access.Principal) error {
			if time.Now().Before(free) {
				return &access.Throttled{After: time.Second}
			}
			return nil
		}
		if m, err := s.Submit(t.Context(), restart); m != nil || err != nil || posts != 1 || time.Now().Before(free) {
			t.Errorf("%d posts, %+v, %v", posts, m, err)
		}
	})
}

func TestCommandStaysUndecidedWhenItsTokenOrContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		posts := 0
		s := newSubmitter(t, &posts, 503)
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if m, err := s.Submit(ctx, restart); m != nil || !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("after an hour: %+v, %v", m, err)
		}
		s.Delayed = func(string) {
			s.API.Login = func(access.Secret) (access.Principal, error) { return access.Principal{}, access.ErrUnauthorized }
		}
		if m, err := s.Submit(t.Context(), restart); m != nil || err == nil || !strings.Contains(err.Error(), "revoked") {
			t.Errorf("after a revocation: %+v, %v", m, err)
		}
	})
}

// Whatever is no command is refused for good: otherwise it would hold up all behind it.
func FuzzParseCommand(f *testing.F) {
	for _, seed := range []string{string(restart.Payload), `{"requestId":7}`, `{"requestId":"a\r\nb"}`, `{"requestId":"a","requestId":"b"}`, `[]`, ``} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, payload []byte) {
		_, requestID, err := parseCommand(target.Command{Payload: payload})
		if err != nil && answerOf(err).status/100 != 4 || err == nil && requestID == "" || len(requestID) > maxRequestID || strings.ContainsAny(requestID, "\r\n\x00") {
			t.Errorf("%q: %q, %v", payload, requestID, err)
		}
	})
}
