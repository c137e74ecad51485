package historytest

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	benchapi "dormouse/bench/api"
	"dormouse/bench/server/servertest"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app/apptest"
	"dormouse/node/service/historyimport"
)

// stall sends a request, and reports the status of its response. It neither reads that response's body, nor sends the
// body that a POST announces.
func (n node) stall(method, path string, statuses chan<- int) {
	c, err := net.Dial("tcp", strings.TrimPrefix(n.API(), "http://"))
	must(n.t, err)
	n.t.Cleanup(func() { _ = c.Close() })
	request, err := http.NewRequest(method, n.API()+path, nil)
	must(n.t, err)
	benchapi.Authorize(request)
	if method == http.MethodPost {
		request.Header.Set("Content-Length", "1000000")
	}
	fmt.Fprintf(c, "%s %s HTTP/1.1\r\nHost: localhost\r\n", method, path)
	must(n.t, request.Header.Write(c))
	fmt.Fprint(c, "\r\n")
	go func() {
		response, err := http.ReadResponse(bufio.NewReader(c), request)
		if err == nil {
			statuses <- response.StatusCode
		}
	}()
}

func TestOneTenantsExportsAndImportsLeaveRoomForAnother(t *testing.T) {
	suite.Integration(t)
	n, _ := startCluster(t, servertest.Build(t), 1, 1)
	n.loadBulkyReadings(50_000, 1000) // the network's buffers cannot hold this export
	_, err := benchapi.Call(t.Context(), http.MethodPost, n.API()+platform.TenantsPath, []byte(`{"id":"other","company":"Other"}`))
	must(t, err)

	statuses := make(chan int, 300)
	for range 100 {
		n.stall(http.MethodGet, exportCSV, statuses)
		n.stall(http.MethodPost, historyimport.Path, statuses)
		n.stall(http.MethodPost, api.BulkPath, statuses)
	}
	// Of the exports, 8 run and 64 wait. Of the imports of readings, 32 run. Of those of devices, 4 run and 64 wait.
	counts := map[int]int{}
	for counts[http.StatusOK] < 8 || counts[http.StatusTooManyRequests] < 28+32 || counts[http.StatusServiceUnavailable] < 68 {
		select {
		case status := <-statuses:
			counts[status]++
		case <-time.After(2 * time.Minute):
			t.Fatalf("the responses have the statuses %v", counts)
		}
	}

	other := benchapi.InTenant(t.Context(), "other")
	send := func(method, path, media, body string) string {
		t.Helper()
		_, text, err := benchapi.Send(other, http.DefaultClient, method, n.API()+path, http.Header{"Content-Type": {media}}, []byte(body))
		must(t, err)
		return string(text)
	}
	send(http.MethodPost, api.BulkPath, "text/csv", "ID;securityMode\npump;NO_SEC\n")
	must(t, apptest.Eventually(func() error {
		_, err := benchapi.Call(other, http.MethodGet, n.API()+"/identity/externalIds/c8y_Serial/pump", nil)
		return err
	}))
	send(http.MethodPost, historyimport.Path, "text/csv", "endpoint,time,series,value\npump,"+time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)+",a.b,1\n")
	if file := send(http.MethodGet, exportCSV, "", ""); !strings.Contains(file, ",pump,a.b,1,") {
		t.Errorf("the other tenant's export is %q", file)
	}
	device, err := apptest.NewDevice(n.CoAP(), "pump")
	must(t, err)
	defer device.Close()
	must(t, device.Register())
	n.download(platform.ObjectsPath, io.Discard) // the first tenant can still use the rest of the API

	memory, err := n.Meter().PeakMemory()
	if err != nil || memory > 512<<20 || counts[http.StatusOK] != 8 {
		t.Errorf("the node has %d MiB (%v), and the responses have the statuses %v", memory>>20, err, counts)
	}
}
