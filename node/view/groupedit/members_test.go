package groupedit

import (
	"encoding/json"
	"maps"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

// newInventory serves devices with any ID, except that 3 is a group and 4 does not exist. The only name that its
// search finds is "2", which belongs to the device 9000.
func newInventory(t *testing.T, canSearch bool) (c *client.Client, requests *atomic.Int64) {
	requests = new(atomic.Int64)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		requests.Add(1)
		switch {
		case r.URL.Path == platform.ObjectsPath:
			devices := []Device{}
			for id := range strings.SplitSeq(r.URL.Query().Get("ids"), ",") {
				if id == "3" {
					devices = append(devices, Device{ID: id})
				} else if id != "4" {
					devices = append(devices, Device{ID: id, Endpoint: "meter-" + id})
				}
			}
			_ = json.NewEncoder(w).Encode(map[string]any{platform.ManagedObjects: devices})
		case r.URL.Path == platform.IdentitySearchPath && canSearch:
			_, _ = w.Write([]byte(`{"externalIds":[{"externalId":"2","managedObject":{"id":"9000"}}]}`))
		default:
			http.NotFound(w, r)
		}
	}))
	t.Cleanup(server.Close)
	c, err := client.New(client.Config{URL: server.URL})
	if err != nil {
		t.Fatal(err)
	}
	return c, requests
}

func TestManyIDsAreFoundWithFewRequests(t *testing.T) {
	texts := []string{"nobody"}
	want := map[string]Device{}
	for i := range 1000 {
		id := strconv.Itoa(i + 1)
		texts = append(texts, id)
		want[id] = Device{ID: id, Endpoint: "meter-" + id}
	}
	want["2"] = Device{ID: "9000", Endpoint: "2"} // a name takes precedence over an ID
	delete(want, "3")
	delete(want, "4")

	c, requests := newInventory(t, true)
	got := FindDevices(t.Context(), c, texts)
	if !maps.Equal(got, want) || requests.Load() != 6 {
		t.Errorf("%d requests found %d devices with %v as \"2\", want 6 requests and %d devices", requests.Load(), len(got), got["2"], len(want))
	}
}

func TestNoTextIsTakenForAnIDIfNamesCannotBeSearched(t *testing.T) {
	c, _ := newInventory(t, false)
	got := FindDevices(t.Context(), c, []string{"1", "2"})
	if len(got) > 0 {
		t.Errorf("found %v, want nothing", got)
	}
}
