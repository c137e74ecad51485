package admin_test

import (
	"bytes"
	"compress/gzip"
	"io"
	"strings"
	"testing"

	"dormouse/node/admin"
)

// A node on loopback allows pages of this machine, and any other node allows all pages. Neither
// allows credentials.
func TestSharing(t *testing.T) {
	const objects = "/inventory/managedObjects"
	asks := []string{"Access-Control-Request-Method: POST", "Access-Control-Request-Headers: authorization,content-type"}
	for _, c := range []struct {
		anyHost         bool
		origin, allowed string
	}{
		{false, "http://localhost:4200", "http://localhost:4200"}, {false, "https://app.example", ""}, {false, "null", ""},
		{true, "http://localhost:4200", "*"}, {true, "https://app.example", "*"}, {true, "null", "*"},
	} {
		w := newWorld(t, func(o *admin.Options) { o.AnyHost = c.anyHost })
		from, created, refused := "Origin: "+c.origin, 201, 403
		if c.allowed == "" {
			created = 403
		}
		for name, r := range map[string]reply{
			"GET":           w.want(200, "GET", objects, "", from),
			"POST":          w.want(created, "POST", objects, `{}`, from, "Sec-Fetch-Site: cross-site"),
			"unasked POST":  w.want(refused, "POST", objects, `{}`, from, "Sec-Fetch-Site: cross-site", "Content-Type: text/plain"),
			"an error":      w.want(404, "GET", objects+"/5", "", from),
			"before a POST": w.do("OPTIONS", objects, "", append(asks, from)...),
		} {
			want := c.allowed
			if name == "unasked POST" {
				want = ""
			}
			if got := r.header.Get("Access-Control-Allow-Origin"); got != want || r.header.Get("Access-Control-Allow-Credentials") != "" {
				t.Errorf("%+v, %s: %q", c, name, got)
			}
			if name == "before a POST" && (r.header.Get("Access-Control-Allow-Headers") == "authorization,content-type") != (want != "") {
				t.Errorf("%+v: allowed are %q", c, r.header.Get("Access-Control-Allow-Headers"))
			}
		}
	}
	if r := newWorld(t).want(200, "GET", objects, ""); r.header.Get("Access-Control-Allow-Origin") != "" {
		t.Error("a program that is no page is told what pages may do")
	}
}

// A preflight needs no login, because a browser sends none with it.
func TestPreflightOfStrangers(t *testing.T) {
	w := newWorld(t, func(o *admin.Options) { o.Access, o.AnyHost = nil, true })
	w.want(204, "OPTIONS", "/inventory/managedObjects", "", "Origin: https://app.example", "Access-Control-Request-Method: GET")
	w.want(401, "OPTIONS", "/inventory/managedObjects", "")
}

func TestMethodOfAPost(t *testing.T) {
	w := newWorld(t)
	path := "/inventory/managedObjects/" + w.device("d")
	if r := w.want(200, "POST", path, `{"name":"n"}`, "X-HTTP-METHOD: PUT"); member(t, r.body, "name") != "n" {
		t.Error(r.body)
	}
	w.want(405, "POST", path, `{"name":"n"}`, "X-HTTP-METHOD: POST")
	w.want(400, "POST", path, `{"name":"n"}`, "X-HTTP-METHOD: DELETE")
	w.want(200, "GET", path, "", "X-HTTP-METHOD: PUT")
}

func TestGzip(t *testing.T) {
	w := newWorld(t)
	text := strings.Repeat("long ", 1000)
	var body bytes.Buffer
	z := gzip.NewWriter(&body)
	_, _ = io.WriteString(z, `{"name":"n","note":"`+text+`"}`)
	z.Close()
	path := "/inventory/managedObjects/" + member(t, w.want(201, "POST", "/inventory/managedObjects", body.String(), "Content-Encoding: gzip").body, "id")
	plain := w.want(200, "GET", path, "", "Accept-Encoding: gzip;q=0")
	if plain.header.Get("Content-Encoding") != "" || !strings.Contains(plain.body, text) {
		t.Errorf("%.100s", plain.body)
	}
	for _, accepted := range []string{"gzip", "br, GZIP;q=0.5", "*"} {
		r := w.want(200, "GET", path, "", "Accept-Encoding: "+accepted)
		unzip, err := gzip.NewReader(strings.NewReader(r.body))
		if err != nil || r.header.Get("Content-Encoding") != "gzip" || r.header.Get("Vary") != "Accept-Encoding" {
			t.Fatalf("%s: %v, %v", accepted, r.header, err)
		}
		if got, err := io.ReadAll(unzip); err != nil || string(got) != plain.body {
			t.Errorf("%s: %.100s, %v", accepted, got, err)
		}
	}
	w.want(400, "POST", "/inventory/managedObjects", `{}`, "Content-Encoding: gzip")
	w.want(415, "POST", "/inventory/managedObjects", `{}`, "Content-Encoding: br")
	body.Reset()
	z.Reset(&body)
	_, _ = io.WriteString(z, `{"a":"`+strings.Repeat("x", 2<<20)+`"}`)
	z.Close()
	w.want(413, "POST", "/inventory/managedObjects", body.String(), "Content-Encoding: gzip")
}
