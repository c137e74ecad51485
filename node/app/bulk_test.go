package app_test

import (
	"encoding/csv"
	"fmt"
	"net/http"
	"os"
	"runtime"
	"strconv"
	"strings"
	"testing"
	"time"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
)

const bulkPath = registrations + "/bulk"

const bulkHeader = "endpoint id;securityMode;lwm2m psk_id;lwm2m psk_key;registrationLifetime;bindingMode;NAME\r\n"

// faults are the ten kinds of bad lines, with what is told of each.
var faults = []struct {
	line           func(i int) string
	result, column string
	reason         string
}{
	{func(i int) string { return fmt.Sprintf("b%d;PSK;b%d;00zz;;;", i, i) }, "error", "lwm2m psk_key", "must contain only hex digits"},
	{func(i int) string { return fmt.Sprintf("b%d;PSK;b%d;000;;;", i, i) }, "error", "lwm2m psk_key", "has an odd number of hex digits"},
	{func(i int) string { return fmt.Sprintf("b%d;;;;;;", i) }, "error", "securityMode", "is missing"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;b%d;;;;", i, i) }, "error", "lwm2m psk_id", "must not be specified for the security mode NO_SEC"},
	{func(int) string { return "first;NO_SEC;;;;;" }, "error", "endpoint id", "is already used in line 2"},
	{func(i int) string { return fmt.Sprintf("b%d;PSK;taken%d;00;;;", i, i) }, "error", "lwm2m psk_id", "belongs to another endpoint"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;UX;", i) }, "error", "bindingMode", "must be U, UQ or T"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;1h;;", i) }, "error", "registrationLifetime", "must be a whole number of seconds from 0 to 4294967295"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;-1;;", i) }, "error", "registrationLifetime", "must be a whole number of seconds from 0 to 4294967295"},
	{func(i int) string { return fmt.Sprintf("b%d;NO_SEC;;;;;;", i) }, "error", "", "has too many columns: it has 8, but the header has 7"},
}

// bulkFile has lines from 2 to last; each hundredth is at fault.
func bulkFile(last int) string {
	var b strings.Builder
	b.WriteString(bulkHeader + "first;NO_SEC;;;;;\r\n")
	for i := 3; i <= last; i++ {
		if i%100 == 0 {
			b.WriteString(faults[i/100%len(faults)].line(i))
		} else {
			fmt.Fprintf(&b, "urn:dev:os:4200-%08d;PSK;meter-%08d;%032x;86400;U;N %d", i, i, i, i)
		}
		b.WriteString("\r\n")
	}
	return b.String()
}

// upload sends a file and waits for the end of its operation.
func (n node) upload(t testing.TB, method, query, file string) platform.Operation {
	t.Helper()
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusAccepted, method, bulkPath+query, file))
	return n.ended(t, must[platform.Operation](t)(platform.ParseOperation(reply.Body)).ID)
}

// ended waits for the end of an operation that takes long, and leaves the node its time.
func (n node) ended(t testing.TB, id ids.Operation) platform.Operation {
	t.Helper()
	look := time.NewTicker(50 * time.Millisecond)
	defer look.Stop()
	for range 10 * 60 * 20 {
		op := must[platform.Operation](t)(n.api.Operation(id))
		if op.Status == platform.Successful || op.Status == platform.Failed {
			return op
		}
		<-look.C
	}
	t.Fatalf("operation %s does not end", id)
	return platform.Operation{}
}

// outcomes are the lines of the file of results, by number.
func (n node) outcomes(t testing.TB, op platform.Operation) map[int][]string {
	t.Helper()
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusOK, http.MethodGet, bulkPath+"/"+op.ID.String()+"/results", ""))
	r := csv.NewReader(strings.NewReader(string(reply.Body)))
	r.Comma = ';'
	rows := must[[][]string](t)(r.ReadAll())
	found := map[int][]string{}
	for _, row := range rows[1:] {
		line, _ := strconv.Atoi(row[0])
		if found[line] != nil {
			t.Errorf("line %d is told twice", line)
		}
		found[line] = row[1:]
	}
	return found
}

// TestBulkRegistration: a file with ten kinds of faults has the right outcome for each
// line, the same file again changes nothing, and a file of names deletes what was made.
// BULK is the number of lines: 100000 are 10 MB.
func TestBulkRegistration(t *testing.T) {
	suite.Integration(t)
	last, _ := strconv.Atoi(os.Getenv("BULK"))
	if last == 0 {
		last = 3000
	}
	n := start(t, settings(t.TempDir()), app.Options{})
	for i := 500; i <= last; i += 1000 {
		n.announced(t, fmt.Sprintf(`{"endpointId":"holder%d","securityMode":"PSK","lwm2mPskId":"taken%d","lwm2mPskKey":"00"}`, i, i))
	}
	file := bulkFile(last)
	for _, again := range []bool{false, true} {
		begin := time.Now()
		op := n.upload(t, http.MethodPost, "", file)
		took := time.Since(begin)
		var m runtime.MemStats
		runtime.ReadMemStats(&m)
		t.Logf("%d lines of %d bytes in %v: %.0f a second; heap %d MiB; %s", last, len(file), took, float64(last)/took.Seconds(), m.HeapAlloc>>20, op.Result)
		if op.Status != platform.Failed || !strings.Contains(op.Failure, "lines have errors; the other lines were processed") {
			t.Errorf("%+v", op)
		}
		told := n.outcomes(t, op)
		if len(told) != last-1 {
			t.Errorf("%d outcomes, want %d", len(told), last-1)
		}
		for i := 2; i <= last; i++ {
			want := []string{fmt.Sprintf("urn:dev:os:4200-%08d", i), "created", "", ""}
			if i == 2 {
				want[0] = "first"
			}
			if again {
				want[1], want[2], want[3] = "duplicate", "endpoint id", "is already registered"
			}
			if i%100 == 0 {
				f := faults[i/100%len(faults)]
				want = []string{told[i][0], f.result, f.column, f.reason}
			}
			if got := told[i]; strings.Join(got, "|") != strings.Join(want, "|") {
				t.Fatalf("line %d: %q, want %q", i, got, want)
			}
		}
	}

	if testing.Short() { // under the race detector, thousands of deletions can exceed the timeouts of calls
		last = min(last, 200)
	}
	var names strings.Builder
	names.WriteString("ID\r\nnobody\r\n")
	for i := 3; i <= last; i++ {
		if i%100 != 0 {
			fmt.Fprintf(&names, "urn:dev:os:4200-%08d\r\n", i)
		}
	}
	op := n.upload(t, http.MethodDelete, "", names.String())
	if op.Status != platform.Successful || op.Result != fmt.Sprintf("%d deleted, 1 missing", last-2-last/100) {
		t.Errorf("%+v", op)
	}
	if told := n.outcomes(t, op); told[2][1] != "missing" || told[3][1] != "deleted" {
		t.Error(told[2], told[3])
	}
}

// TestBulkAfterKill: a node that is killed in the middle of a file goes on with it, and
// tells of each line what this file did, though the first life had done some of it and
// kept no outcome.
func TestBulkAfterKill(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	last := 4000
	data := t.TempDir()
	p := must[*process](t)(launch(t, data))
	addresses := p.addresses()
	n := node{api: apptest.NewAPI(p.http)}
	defer n.api.Close()
	reply := must[apptest.Reply](t)(n.api.Expect(http.StatusAccepted, http.MethodPost, bulkPath, strings.ReplaceAll(bulkFile(last), "taken", "free")))
	op := must[platform.Operation](t)(platform.ParseOperation(reply.Body))
	for begun := false; !begun; {
		op = must[platform.Operation](t)(n.api.Operation(op.ID))
		begun = strings.Contains(op.Result, "created")
	}
	check(t, p.kill())
	t.Logf("killed: %s", op.Result)
	p = relaunch(t, data, addresses)
	op = n.ended(t, op.ID)
	t.Logf("in the end: %s", op.Result)
	told := n.outcomes(t, op)
	for i := 2; i <= last; i++ {
		want := "created"
		if i%100 == 0 && i/100%len(faults) != 5 {
			want = "error"
		}
		if told[i] == nil || told[i][1] != want {
			t.Fatalf("line %d: %q, want %s", i, told[i], want)
		}
	}
	check(t, p.stop())
}
