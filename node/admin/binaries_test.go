package admin_test

import (
	"bytes"
	"encoding/json"
	"mime/multipart"
	"net/textproto"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/node/service/fleet/fleettest"
)

// form is a body of two parts, in the order of the platform's client unless it is turned.
func form(t *testing.T, object, name, kind, content string, turned bool) (body, header string) {
	t.Helper()
	var b bytes.Buffer
	w := multipart.NewWriter(&b)
	parts := []func() error{
		func() error {
			h := textproto.MIMEHeader{}
			h.Set("Content-Disposition", multipart.FileContentDisposition(platform.FilePart, name))
			h.Set("Content-Type", kind)
			p, err := w.CreatePart(h)
			if err == nil {
				_, err = p.Write([]byte(content))
			}
			return err
		},
		func() error { return w.WriteField(platform.ObjectPart, object) },
	}
	if turned {
		parts[0], parts[1] = parts[1], parts[0]
	}
	for _, part := range parts {
		if err := part(); err != nil {
			t.Fatal(err)
		}
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	return b.String(), "Content-Type: " + w.FormDataContentType()
}

func TestBinaryLife(t *testing.T) {
	w := newWorld(t)
	w.device("no binary")
	const content = "<script>alert(1)</script>"
	for _, turned := range []bool{false, true} {
		body, header := form(t, `{"name":"näme \"1\"","type":"text/x","c8y_Global":{}}`, "file.html", "text/html", content, turned)
		made := w.want(201, "POST", platform.BinariesPath, body, header)
		id := member(t, made.body, "id")
		address := platform.BinariesPath + "/" + id
		if self := member(t, made.body, "self"); self != w.url+address || made.header.Get("Location") != self {
			t.Errorf("self %s, location %s", self, made.header.Get("Location"))
		}
		var shown struct {
			Name, Type, ContentType string
			Length                  int
			C8y_IsBinary            *struct{}
		}
		if err := json.Unmarshal([]byte(made.body), &shown); err != nil || shown.Name != `näme "1"` || shown.Type != "text/x" ||
			shown.ContentType != "text/html" || shown.Length != len(content) || shown.C8y_IsBinary == nil {
			t.Errorf("%s, %v", made.body, err)
		}

		got := w.want(200, "GET", address, "", "Accept: image/png")
		if got.body != content {
			t.Errorf("got %q", got.body)
		}
		for name, want := range map[string]string{
			"Content-Type": "text/html", "X-Content-Type-Options": "nosniff", "Content-Disposition": "attachment; filename*=utf-8''n%C3%A4me%20%221%22",
			"Content-Security-Policy": "sandbox; default-src 'none'", "Accept-Ranges": "bytes",
		} {
			if value := got.header.Get(name); value != want {
				t.Errorf("%s: %s, want %s", name, value, want)
			}
		}
		if part := w.want(206, "GET", address, "", "Range: bytes=1-6"); part.body != "script" {
			t.Errorf("a range: %q", part.body)
		}
		w.want(304, "GET", address, "", "If-None-Match: "+got.header.Get("ETag"))

		if list := w.page(platform.BinariesPath+"?withTotalElements=true", platform.ManagedObjects); list.Statistics.TotalElements != 1 || member(t, string(list.Items[0]), "self") != w.url+address {
			t.Errorf("%s", list.Items)
		}
		replaced := w.want(201, "PUT", address, "other", "Content-Type: text/plain")
		if !strings.Contains(replaced.body, `"length":5`) || w.want(200, "GET", address, "").body != "other" {
			t.Error(replaced.body)
		}
		w.want(204, "DELETE", address, "")
		w.want(404, "GET", address, "")
		w.want(404, "DELETE", address, "")
		w.want(404, "PUT", address, "x")
		w.want(404, "GET", platform.ObjectsPath+"/"+id, "")
	}
}

func TestBinariesRefused(t *testing.T) {
	w := newWorld(t)
	post := func(status int, body, header string) {
		t.Helper()
		w.want(status, "POST", platform.BinariesPath, body, header)
	}
	body, header := form(t, "{}", "f", "text/plain", strings.Repeat("x", fleettest.MaxFile+1), false)
	post(413, body, header)
	body, header = form(t, "{", "f", "text/plain", "1", false)
	post(400, body, header)
	body, header = form(t, `{"name":5}`, "f", "text/plain", "1", false)
	post(422, body, header)
	body, header = form(t, `{"a":"`+strings.Repeat("x", platform.MaxBody)+`"}`, "f", "text/plain", "1", false)
	post(413, body, header)
	body, header = form(t, "{}", "f", "text/plain", "1", false)
	post(400, body[:len(body)-10], header)
	post(415, "{}", "Content-Type: application/json")
	post(422, "--x\r\nContent-Disposition: form-data; name=\"object\"\r\n\r\n{}\r\n--x--\r\n", "Content-Type: multipart/form-data; boundary=x")
	post(422, strings.Repeat("--x\r\nContent-Disposition: form-data; name=\"a\"\r\n\r\n\r\n", 20)+"--x--\r\n", "Content-Type: multipart/form-data; boundary=x")
	if list := w.page(platform.BinariesPath+"?withTotalElements=true", platform.ManagedObjects); list.Statistics.TotalElements != 0 {
		t.Errorf("%d binaries of uploads that were refused", list.Statistics.TotalElements)
	}
	id := w.device("a")
	w.want(404, "GET", platform.BinariesPath+"/"+id, "")
	w.want(404, "GET", platform.BinariesPath+"/x", "")
	w.want(400, "GET", platform.BinariesPath+"?query=name%20eq%20'x'", "")
}
