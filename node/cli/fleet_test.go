package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestParts: a file is cut between its lines, each part has the header, and the lines of
// all parts are those of the file.
func TestParts(t *testing.T) {
	const header = "ID;NAME\r\n"
	var lines []string
	for i := range 50 {
		lines = append(lines, fmt.Sprintf("e%d;\"a\nb \"\"%d\"\"\"\r\n", i, i))
	}
	file := header + strings.Join(lines, "")
	if list, _ := parts([]byte(file), len(file)); len(list) != 1 || string(list[0].text) != file || list[0].before != 0 {
		t.Errorf("a small file in %d parts", len(list))
	}
	var all string
	_, err := parts([]byte(file+"NAME;ID\r\n"), 100)
	if err == nil || !strings.Contains(err.Error(), "the header in line 102 differs") {
		t.Errorf("a second header: %v", err)
	}
	list, _ := parts([]byte(file), 100)
	for i, p := range list {
		body, found := strings.CutPrefix(string(p.text), header)
		if !found || len(p.text) > 100 || p.before != strings.Count(all, "\n") || !strings.HasPrefix(body, "e") {
			t.Errorf("part %d, behind %d lines: %q", i, p.before, p.text)
		}
		all += body
	}
	if header+all != file {
		t.Errorf("together they are %q", all)
	}
}

func TestPartsOfAFileInUTF16WithATitle(t *testing.T) {
	const header = "Meters\nID\n"
	file := "\xff\xfe" + strings.Join(strings.Split(header+"a\nb\n", ""), "\x00") + "\x00"
	text, err := decodeDeviceFile([]byte(file), "")
	if err != nil {
		t.Fatal(err)
	}
	list, _ := parts(text, len(header)+2)
	if len(list) != 2 || string(list[1].text) != header+"b\n" || list[1].before != 1 {
		t.Errorf("%+v", list)
	}
}

func TestImportSaysThatTheNodeHadAcceptedTheFile(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodPost {
			panic(http.ErrAbortHandler)
		}
		io.WriteString(w, `{"id":"4711","deviceId":"1","status":"PENDING"}`)
	}))
	defer server.Close()
	var told strings.Builder
	system := System{strings.NewReader("ID\na\n"), io.Discard, &told, func(string) string { return "" }}
	status := Run("devices", []string{"import", "-", "--update", "--api", server.URL}, system)
	if status != Failed || !strings.Contains(told.String(), "had already accepted the upload") ||
		!strings.Contains(told.String(), "dormouse operations show 4711") {
		t.Errorf("status %d: %s", status, &told)
	}
}

func TestOnlyTheFirstLinesOfEachCauseArePrinted(t *testing.T) {
	var list, out strings.Builder
	failed := newFailedLines(&list)
	for line := 2; line < 1000; line++ {
		_ = failed.add(line, fmt.Sprint("m", line), "error", "securityMode", "is missing")
	}
	_ = failed.add(1000, "n", "error", "name", "is too long")
	err := failed.list.Close()
	isShortened := failed.print(&out)
	const end = "line 6: m6 error: securityMode is missing\n  In all, 998 lines have this cause.\nline 1000: n error: name is too long\n"
	if err != nil || !isShortened || !strings.HasSuffix(out.String(), end) || strings.Count(list.String(), "\n") != 1000 {
		t.Errorf("%v, with %d listed lines:\n%s", err, strings.Count(list.String(), "\n"), &out)
	}
}
