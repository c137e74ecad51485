package download

import (
	"bufio"
	"bytes"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/wire"
)

// All requests share one connection, as those of a modem do.
func TestRanges(t *testing.T) {
	at, err := newRig(t, 0).Listen("127.0.0.1:0", nil)
	if err != nil {
		t.Fatal(err)
	}
	conn, err := net.Dial("tcp", at.String())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	var raw bytes.Buffer
	in := bufio.NewReader(io.TeeReader(conn, &raw))
	path, tag := "/f/"+token.String(), fmt.Sprintf(`"%x"`, job.Image.SHA256[:8])
	for _, c := range []struct {
		method, path, headers string
		status                int
		header                string
		body                  []byte
	}{
		{"GET", path, "Accept-Encoding: gzip\n", 200, "Content-Length: 100000", content},
		{"HEAD", path, "", 200, "Content-Length: 100000", nil},
		{"GET", path, "Range: bytes=1000-2999\n", 206, "Content-Range: bytes 1000-2999/100000", content[1000:3000]},
		{"GET", path, "Range: bytes=99000-200000\n", 206, "Content-Range: bytes 99000-99999/100000", content[99000:]},
		{"GET", path, "Range: bytes=5-\nIf-Match: " + tag + "\n", 206, "ETag: " + tag, content[5:]},
		{"GET", path, "Range: bytes=-7\nIf-Range: " + tag + "\n", 206, "Content-Length: 7", content[99993:]},
		{"GET", path, "Range: bytes=5-\nIf-Range: \"other\"\n", 200, "Accept-Ranges: bytes", content},
		{"GET", path, "Range: bytes=0-1,5-6\n", 200, "Content-Type: application/octet-stream", content},
		{"GET", path, "Range: bytes=5-\nIf-Match: \"other\"\n", 412, "", nil},
		{"GET", path, "Range: bytes=100000-\n", 416, "Content-Range: bytes */100000", nil},
		{"DELETE", path, "", 405, "Allow: GET, HEAD", nil},
		{"GET", "/f/" + wrongToken.String(), "", 404, "", nil},
		{"GET", path + "/more", "", 404, "", nil},
		{"GET", "/inventory/binaries", "", 404, "", nil},
	} {
		raw.Reset()
		fmt.Fprintf(conn, "%s %s HTTP/1.1\r\nHost: h\r\n%s\r\n", c.method, c.path, strings.ReplaceAll(c.headers, "\n", "\r\n"))
		a, err := http.ReadResponse(in, &http.Request{Method: c.method})
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(a.Body)
		head, _, _ := strings.Cut(raw.String(), "\r\n\r\n")
		if err != nil || a.StatusCode != c.status || !strings.Contains(head, c.header) || len(head) >= 300 || c.status < 300 && !bytes.Equal(body, c.body) {
			t.Errorf("%s %s %q: %v, %d bytes behind\n%s\nwant %d %s", c.method, c.path, c.headers, err, len(body), head, c.status, c.header)
		}
	}
}

func TestResponseWaitsAndEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := newRig(t, chunkSize) // a chunk a second
		r.ownerSays(errNoLeader)
		time.AfterFunc(2900*time.Millisecond, func() { r.ownerSays(nil) })
		time.AfterFunc(11500*time.Millisecond, func() { r.Release(job.Holder, job.Image) })
		w := httptest.NewRecorder()
		r.ServeHTTP(w, httptest.NewRequest("GET", "/f/"+token.String(), nil))
		if w.Code != 200 || !bytes.Equal(w.Body.Bytes(), content[:10*chunkSize]) {
			t.Errorf("%d with %d bytes, want the ten chunks between the election and the end of the job", w.Code, w.Body.Len())
		}
	})
}

func TestURL(t *testing.T) {
	at := func(list ...string) (all []netip.AddrPort) {
		for _, s := range list {
			all = append(all, netip.MustParseAddrPort(s))
		}
		return all
	}
	listeners := map[string][]netip.AddrPort{"coap": at("[::]:5783", "[::]:6000"), "coaps": at("[::]:5784"), "http": at("192.0.2.9:8773")}
	v4 := wire.ReturnPath{Local: netip.MustParseAddr("::ffff:192.0.2.1")}
	for _, c := range []struct {
		scheme                  string
		path                    wire.ReturnPath
		server, host, set, want string
	}{
		{"coap", v4, "", "", "", "coap://192.0.2.1:5783"},
		{"coap", wire.ReturnPath{Local: netip.MustParseAddr("fe80::1%eth0"), Listener: 1}, "", "", "", "coap://[fe80::1]:6000"},
		{"http", v4, "", "", "", "http://192.0.2.9:8773"},
		{"http", v4, "", "m.example", "", "http://m.example:8773"},
		{"coaps", v4, "coaps://lb.example:443", "m.example", "", "coaps://lb.example:443"},
		{"http", v4, "coaps://lb.example:443", "", "https://fw.example:443", "http://lb.example:8773"},
		{"https", v4, "coaps://lb.example:443", "", "https://fw.example:443", "https://fw.example:443"},
		{"https", v4, "", "m.example", "", ""},
		{"coap", wire.ReturnPath{}, "", "", "", ""},
	} {
		if c.want != "" {
			c.want += "/f/" + token.String()
		}
		a := Addresses{listeners, strings.Fields(c.set), c.host}
		if got := a.URL(c.scheme, c.path, c.server, token); got != c.want {
			t.Errorf("%+v: %q", c, got)
		}
	}
}
