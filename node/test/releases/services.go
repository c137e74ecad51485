package releases

import (
	"encoding/binary"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"dormouse/internal/domain/decoder"
	"dormouse/node/app/apptest"
)

const (
	decoderSecret = "a word that both know"
	providerToken = "token-of-the-provider"
)

// Services is the HTTP server that the stored data refers to. It has a webhook, a decoder that rejects every value, a
// decoder that holds its responses back until Resume, and a provider that wakes devices.
type Services struct {
	url      string
	released chan struct{} // closed when the slow decoder may respond

	mu     sync.Mutex
	alarms []string // the texts of the alarms that the webhook has accepted
	calls  []string // the numbers that the provider has been asked to call since the last expectCalls
}

// Serve starts the services at the site's address for them. They stop when the test ends.
func Serve(t *testing.T, site Site) *Services {
	s := &Services{url: "http://" + site.Services.String(), released: make(chan struct{})}
	mux := http.NewServeMux()
	mux.HandleFunc("/webhook", s.receiveAlarm)
	mux.HandleFunc("/sms", s.receiveCall)
	mux.HandleFunc("/refuse/", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"success":false}`) })
	mux.HandleFunc("/slow/", s.decodeSlowly)
	mux.HandleFunc("/refuse", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, `{"success":false}`) })
	mux.HandleFunc("/slow", s.decodeSlowly)
	listener := must[net.Listener](t)(net.Listen("tcp", site.Services.String()))
	server := &http.Server{Handler: mux}
	go server.Serve(listener)
	t.Cleanup(func() { check(t, server.Close()) })
	return s
}

// receiveAlarm accepts each signed alarm, unless its text is "bad".
func (s *Services) receiveAlarm(w http.ResponseWriter, r *http.Request) {
	var event struct{ Data struct{ Text string } }
	err := json.NewDecoder(r.Body).Decode(&event)
	if err != nil || event.Data.Text == "bad" || r.Header.Get("webhook-signature") == "" {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.alarms = append(s.alarms, event.Data.Text)
}

func (s *Services) awaitAlarm(t *testing.T, text string) {
	t.Helper()
	check(t, apptest.Eventually(func() error {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !slices.Contains(s.alarms, text) {
			return fmt.Errorf("the webhook has received %q, but not %q", s.alarms, text)
		}
		return nil
	}))
}

// receiveCall accepts each request to wake a device that has the stored secret.
func (s *Services) receiveCall(w http.ResponseWriter, r *http.Request) {
	var sms struct{ To string }
	err := json.NewDecoder(r.Body).Decode(&sms)
	if err != nil || r.Header.Get("Authorization") != "Bearer "+providerToken {
		w.WriteHeader(http.StatusBadRequest)
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.calls = append(s.calls, sms.To)
}

// expectCalls checks the numbers that the provider has been asked to call, and then forgets them.
func (s *Services) expectCalls(t *testing.T, want ...string) {
	t.Helper()
	s.mu.Lock()
	defer s.mu.Unlock()
	if !slices.Equal(s.calls, want) {
		t.Errorf("the provider was asked to call %q, not %q", s.calls, want)
	}
	s.calls = nil
}

// decodeSlowly turns a floating-point value into a temperature. The request must be signed with the stored secret.
func (s *Services) decodeSlowly(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body) // an incomplete body fails the check of the signature
	seconds, _ := strconv.ParseInt(r.Header.Get(decoder.HeaderTime), 10, 64)
	signature := decoder.Sign([]byte(decoderSecret), r.Header.Get(decoder.HeaderID), time.Unix(seconds, 0), body)
	if r.Header.Get(decoder.HeaderSignature) != signature {
		http.Error(w, "wrong signature", http.StatusForbidden)
		return
	}
	select {
	case <-s.released:
	case <-r.Context().Done():
		return
	}
	var request struct{ Value string }
	_ = json.Unmarshal(body, &request) // the value then has the wrong length
	value, err := hex.DecodeString(request.Value)
	if err != nil || len(value) != 8 {
		http.Error(w, "not a number", http.StatusBadRequest)
		return
	}
	fmt.Fprintf(w, `{"measurements":[{"type":"c8y_Temperature","series":"c8y_Temperature","values":[{"seriesName":"T","unit":"C","value":%g}]}]}`,
		math.Float64frombits(binary.BigEndian.Uint64(value)))
}
