package historytest

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"
	"testing"

	benchapi "dormouse/bench/api"
	"dormouse/bench/server"
	"dormouse/codec/platform"
	"dormouse/node/api"
	"dormouse/node/service/historyimport"
)

// node is the first node of a cluster whose devices have the names of meterName, and which keeps readings for ten years.
type node struct {
	*server.Process
	t testing.TB
}

func meterName(i int) string { return fmt.Sprintf("meter-%05d", i) }

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// startCluster returns a node of a new cluster, and the function that ends the cluster.
func startCluster(t testing.TB, program string, nodes, meters int) (n node, stop func()) {
	cluster, err := server.StartNodes(t.Context(), server.NodesOptions{Program: program, Count: nodes, Dir: t.TempDir()})
	if err != nil {
		_ = cluster.Close()
		t.Fatal(err)
	}
	n = node{cluster.List()[0], t}
	stop = sync.OnceFunc(func() { must(t, cluster.Close()) })
	t.Cleanup(stop)
	_, err = benchapi.Call(t.Context(), http.MethodPost, n.API()+platform.RetentionPath, []byte(`{"dataType":"MEASUREMENT","maximumAge":3650}`))
	must(t, err)
	must(t, benchapi.RegisterPlain(t.Context(), n.API(), meters, meterName))
	return n, stop
}

// open sends a request, and returns the body of its successful response.
func (n node) open(ctx context.Context, method, path, accept string, body io.Reader) io.ReadCloser {
	n.t.Helper()
	request, err := http.NewRequestWithContext(ctx, method, n.API()+path, body)
	must(n.t, err)
	benchapi.Authorize(request)
	request.Header.Set("Accept", accept)
	request.Header.Set("Accept-Encoding", "identity")
	response, err := http.DefaultClient.Do(request)
	must(n.t, err)
	if response.StatusCode != http.StatusOK {
		defer response.Body.Close()
		text, _ := io.ReadAll(response.Body)
		n.t.Fatalf("%s %s: %s %s", method, path, response.Status, text)
	}
	return response.Body
}

func (n node) download(path string, to io.Writer) {
	n.t.Helper()
	body := n.open(n.t.Context(), http.MethodGet, path, "*/*", nil)
	defer body.Close()
	_, err := io.Copy(to, body)
	must(n.t, err)
}

func (n node) get(path string) string {
	n.t.Helper()
	var text strings.Builder
	n.download(path, &text)
	return text.String()
}

const (
	exportCSV     = api.MeasurementExportPath + "?dateFrom=2000-01-01"
	exportParquet = exportCSV + "&format=parquet"
)

// load imports a file as the command does, and fails the test if it has a problem.
func (n node) load(query string, file io.Reader) historyimport.Totals {
	n.t.Helper()
	body := n.open(n.t.Context(), http.MethodPost, historyimport.Path+query, historyimport.MediaEvents, file)
	defer body.Close()
	lines := json.NewDecoder(body)
	for {
		var event historyimport.Event
		must(n.t, lines.Decode(&event))
		if event.Problem != nil || event.Error != nil {
			n.t.Fatalf("the import reports %v %v", event.Problem, event.Error)
		}
		if event.Report != nil {
			return event.Report.Totals
		}
	}
}
