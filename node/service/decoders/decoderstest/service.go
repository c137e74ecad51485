// Package decoderstest runs the real decoder service on an in-memory node, for testing the API and its clients.
package decoderstest

import (
	"context"
	"encoding/json"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"dormouse/internal/domain/decoder"
	"dormouse/node/core/system"
	"dormouse/node/service/decoders"
	"dormouse/node/service/devicetypes"
	"dormouse/node/service/fleet/fleettest"
)

// Start runs a decoder service on the node until the test ends. The service keeps its decoders in group, offers them
// to the mappings of types, and may call HTTP decoders on the loopback interface.
func Start(t testing.TB, n *fleettest.Node, group *system.Group, types *devicetypes.Service) *decoders.Service {
	t.Helper()
	loopback, err := decoder.ParseTargets("127.0.0.1/32,::1/128")
	if err != nil {
		t.Fatal(err)
	}
	s := decoders.New(decoders.Options{
		Env: n.Env, Door: n.Door, Group: group, Logger: slog.New(slog.DiscardHandler),
		Guard: decoders.Guard{Targets: loopback}, Uses: types.Decoded,
	})
	types.Decode(s.Names)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { s.Run(ctx) })
	t.Cleanup(func() {
		cancel()
		running.Wait()
	})
	return s
}

// Serve starts an HTTP decoder on the loopback interface, and returns its URL. The decoder responds with the status
// 500 to the payload ff, and reports success for any other payload.
func Serve(t testing.TB) string {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var request struct{ Value string }
		err := json.NewDecoder(r.Body).Decode(&request)
		if err != nil || request.Value == "ff" {
			w.WriteHeader(http.StatusInternalServerError)
			return
		}
		w.Header().Set("Content-Type", "application/json")
		_, _ = io.WriteString(w, `{"success":true}`)
	}))
	t.Cleanup(server.Close)
	return server.URL
}
