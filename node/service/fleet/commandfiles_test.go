package fleet

import (
	"bytes"
	"errors"
	"strings"
	"testing"

	"dormouse/actors/command"
	"dormouse/actors/endpoint"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/node/api"
)

// A command that writes a file is refused if the file is missing, belongs to another tenant, or
// is too long.
func TestFilesOfCommands(t *testing.T) {
	inTime(t, func(t *testing.T, n *node) {
		content := bytes.Repeat([]byte("x"), 300_000)
		own, err := storeFile(t.Context(), n.In("t1"), 0, content)
		noFault(t, err)
		others, err := storeFile(t.Context(), n.In("t2"), 0, nil)
		noFault(t, err)
		long, err := storeFile(t.Context(), n.In("t1"), 0, make([]byte, command.MaxFile+1))
		noFault(t, err)
		for text, want := range map[string]string{
			"writeb /5/0/0 binary:" + own.ID.String():                  "",
			"read /3\nwriteb /5/0/0 binary:" + others.ID.String():      "Line 2: there is no file",
			"writeb /5/0/0 binary:x":                                   "there is no file",
			"writeb /5/0/0 binary:" + long.ID.String():                 "at most 16777216",
			`write /3/0/14 "binary:77"`:                                "",
			"writeb /5/0/0 00":                                         "",
			"binary: is no command, which the endpoint says of itself": "",
		} {
			err := n.In("t1").checkCommandFiles(platform.NewOperation{Text: text})
			if want == "" && err != nil || want != "" && (!errors.Is(err, api.ErrUnprocessable) || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s: %v, want %q", text, err, want)
			}
		}
		got, err := n.In("t1").readCommandFile(own.ID.String())
		if err != nil || !bytes.Equal(got, content) {
			t.Errorf("read %d bytes, %v", len(got), err)
		}
		again, err := n.In("t1").readCommandFile(own.ID.String())
		if err != nil || &again[0] != &got[0] {
			t.Errorf("the next device gets a copy, %v", err)
		}
		pass(3 * cachedFileAge)
		n.files.mu.Lock()
		if len(n.files.entries) > 0 {
			t.Errorf("%d files are kept although nobody reads them", len(n.files.entries))
		}
		n.files.mu.Unlock()
		for _, id := range []ids.Object{others.ID, long.ID, 77} {
			if _, err := n.In("t1").readCommandFile(id.String()); !errors.Is(err, endpoint.ErrNoFile) {
				t.Errorf("file %s: %v", id, err)
			}
		}
		noFault(t, n.In("t1").DeleteObject(t.Context(), own.ID, api.Cascade{}))
		if _, err := n.In("t1").readCommandFile(own.ID.String()); !errors.Is(err, endpoint.ErrNoFile) {
			t.Errorf("a file that was deleted: %v", err)
		}
	})
}
