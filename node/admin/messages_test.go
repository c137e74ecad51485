package admin_test

import (
	"encoding/base64"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

// Exporting messages needs its own permission, and leaves an audit entry.
func TestMessagesAreExported(t *testing.T) {
	w, fill := inhabited(t, "")
	file := platform.DevicesPath + "/" + fill["id"] + "/messages.pcapng"
	r := w.want(200, "GET", file, "")
	if !strings.HasPrefix(r.body, "\n\r\r\n") || r.header.Get("Content-Type") != "application/x-pcapng" || !strings.Contains(r.header.Get("Content-Disposition"), "urn:imei:1.pcapng") {
		t.Errorf("%v %q", r.header, r.body)
	}
	if entry := entries(w)[0]; !strings.Contains(entry, "messages.exported") || !strings.Contains(entry, file) {
		t.Errorf("the newest entry is %s", entry)
	}
	w.login = "Basic " + base64.StdEncoding.EncodeToString([]byte("management/ann:a word that nobody guesses"))
	if r := w.want(403, "GET", file, ""); !strings.Contains(r.body, "message:export") {
		t.Error(r.body)
	}
	w.want(200, "GET", strings.TrimSuffix(file, ".pcapng"), "") // a reader may look
	w.want(403, "PUT", strings.TrimSuffix(file, ".pcapng"), `{"recording":true}`)
	w.want(400, "GET", strings.TrimSuffix(file, ".pcapng")+"?after=x", "")
}
