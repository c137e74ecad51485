//go:build servers

package interop

import (
	"bufio"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"dormouse/bench/server"
	"dormouse/bench/server/servertest"
	"dormouse/node/app/apptest"
)

// balancer gives each request to the next node that is ready, and waits for one.
func balancer(t *testing.T, addresses []string) *httptest.Server {
	var turn atomic.Int64
	s := httptest.NewServer(&httputil.ReverseProxy{ErrorLog: log.New(io.Discard, "", 0), Rewrite: func(r *httputil.ProxyRequest) {
		_ = apptest.Eventually(func() error { // if none is ready, the client gets 502
			r.Out.URL.Scheme, r.Out.URL.Host = "http", addresses[int(turn.Add(1))%len(addresses)]
			ready, err := http.Get("http://" + r.Out.URL.Host + "/readyz")
			if err == nil && ready.Body.Close() == nil && ready.StatusCode != http.StatusOK {
				return errors.New(ready.Status)
			}
			return err
		})
		if strings.HasSuffix(r.In.URL.Path, "/stream") && r.In.Header.Get("Authorization") == "" { // an EventSource cannot set it
			r.Out.SetBasicAuth("management/admin", apptest.AdminPassword)
		}
	}})
	t.Cleanup(func() {
		s.CloseClientConnections()
		s.Close()
	})
	return s
}

// arrivals are the types of the changes that came by each way, without repeats.
type arrivals struct {
	mu    sync.Mutex
	byWay map[string][]string
}

func (a *arrivals) add(way, typ string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Contains(a.byWay[way], typ) {
		a.byWay[way] = append(a.byWay[way], typ)
	}
}

func (a *arrivals) await(t *testing.T, want []string, ways ...string) {
	t.Helper()
	for _, way := range ways {
		if err := apptest.Eventually(func() error {
			a.mu.Lock()
			defer a.mu.Unlock()
			if !slices.Equal(a.byWay[way], want) {
				return fmt.Errorf("%s has brought %v, want %v", way, a.byWay[way], want)
			}
			return nil
		}); err != nil {
			t.Fatal(err)
		}
	}
}

// follow runs a program that prints CloudEvents, and returns when it has printed its first line.
func (a *arrivals) follow(t *testing.T, way, program string, arguments ...string) {
	cmd := exec.CommandContext(t.Context(), program, arguments...)
	out, err := cmd.StdoutPipe()
	if cmd.Stderr = cmd.Stdout; err != nil || cmd.Start() != nil {
		t.Fatalf("%s does not start: %v", way, err)
	}
	t.Cleanup(func() { _ = cmd.Wait() }) // the end of the test kills it
	lines := bufio.NewScanner(out)
	lines.Scan()
	go func() {
		for lines.Scan() {
			var event struct{ Data struct{ Type string } }
			if json.Unmarshal([]byte(strings.TrimPrefix(lines.Text(), "data: ")), &event) == nil {
				a.add(way, event.Data.Type)
			}
		}
	}()
}

// Other people's clients follow three nodes behind a balancer without affinity. One node is killed.
// Then the others are, and come back. Each client goes on by itself, and misses nothing.
func TestStreamsOutliveTheirNodes(t *testing.T) {
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	for _, name := range []string{"DORMOUSE_PASSWORD", "PLATFORM_PASSWORD"} {
		t.Setenv(name, apptest.AdminPassword)
	}
	t.Setenv("NODE_OPTIONS", os.Getenv("NODE_OPTIONS")+" --experimental-websocket --experimental-eventsource --no-warnings")
	program := servertest.Build(t)
	cluster, err := server.StartNodes(t.Context(), server.NodesOptions{Program: program, Count: 3, Dir: t.TempDir(), Flags: []string{"--shards", "4"}})
	t.Cleanup(func() { _ = cluster.Close() }) // one is dead
	must(err)
	var addresses []string
	for _, p := range cluster.List() {
		addresses = append(addresses, strings.TrimPrefix(p.API(), "http://"))
	}
	front := balancer(t, addresses)
	api := apptest.NewAPI(front.Listener.Addr().String())
	t.Cleanup(api.Close)
	create := func(path, body string) string {
		t.Helper()
		var made struct{ ID string }
		must(apptest.Eventually(func() error {
			r, err := api.Expect(http.StatusCreated, "POST", path, body, "Idempotency-Key", body)
			_ = json.Unmarshal(r.Body, &made) // not every answer has an ID
			return err
		}))
		return made.ID
	}
	group := create("/inventory/managedObjects", `{"name":"gateway","c8y_IsDevice":{},"com_cumulocity_model_Agent":{}}`)
	device := create("/inventory/managedObjects", `{"name":"pump","c8y_IsDevice":{}}`)
	create("/inventory/managedObjects/"+group+"/childDevices", `{"managedObject":{"id":"`+device+`"}}`)

	got := &arrivals{byWay: map[string][]string{}}
	got.follow(t, "curl", tool(t, "curl", "curl"), "-sN", front.URL+"/service/lwm2m-agent/stream?kinds=alarms")
	got.follow(t, "tail", program, "tail", "--api", front.URL, "--kinds", "alarms", "--json")
	c := startScript(t, "@c8y/client", "streams.js", front.URL, device, group)
	c.hear("ready")
	go func() {
		for line := range c.lines {
			var parts [3]string
			_ = json.Unmarshal([]byte(line), &parts) // await reports what is missing
			got.add(parts[1], parts[2])
		}
	}()
	var raised []string
	raise := func() {
		for range 20 {
			raised = append(raised, fmt.Sprint("a", len(raised)))
			create("/alarm/alarms", fmt.Sprintf(`{"source":{"id":%q},"type":%q,"text":"x","severity":"MAJOR","time":%q,"wanted":{"a":1},"unwanted":{}}`,
				device, raised[len(raised)-1], time.Now().Format(time.RFC3339)))
		}
	}
	ways := []string{"tail", "EventSource", "long-polling", "children", "websocket", "notifications"}
	raise()
	create("/devicecontrol/operations", `{"deviceId":"`+device+`","description":"restart","c8y_Restart":{}}`)
	got.await(t, raised, append(ways, "curl")...)
	got.await(t, []string{"restart"}, "agent")

	must(cluster.List()[2].Kill())
	raise()
	got.await(t, raised, ways...)

	for _, p := range cluster.List() {
		must(p.Kill())
	}
	must(cluster.List()[0].Launch())
	must(cluster.List()[1].Launch())
	raise()
	got.await(t, raised, ways...)
}
