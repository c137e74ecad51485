package ui

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	"embed"
	"encoding/hex"
	"mime"
	"net/http"
	"path"
	"strings"
	"sync"
	"time"
)

//go:embed static
var files embed.FS

// file is a static one. Its address has the hash of its bytes, so that browsers keep it.
type file struct {
	address string
	kind    string
	plain   []byte
	zipped  func() []byte // made for the first request, so that the program starts fast
}

// assets are the static files by name, named by address.
var assets, byAddress = load()

func load() (assets, byAddress map[string]*file) {
	assets, byAddress = map[string]*file{}, map[string]*file{}
	entries, err := files.ReadDir("static")
	if err != nil {
		panic(err) // they are part of the program
	}
	for _, e := range entries {
		name := e.Name()
		b, err := files.ReadFile("static/" + name)
		if err != nil {
			panic(err)
		}
		sum := sha256.Sum256(b)
		ext := path.Ext(name)
		f := &file{plain: b, kind: kindOf(ext), address: Root + "static/" + strings.TrimSuffix(name, ext) + "-" + hex.EncodeToString(sum[:6]) + ext}
		f.zipped = sync.OnceValue(func() []byte {
			var z bytes.Buffer
			w, _ := gzip.NewWriterLevel(&z, gzip.BestCompression) // the level is valid
			w.Write(b)                                            // to memory
			w.Close()
			return z.Bytes()
		})
		assets[name], byAddress[f.address] = f, f
	}
	return assets, byAddress
}

// kindOf does not ask the machine, whose tables differ.
func kindOf(ext string) string {
	switch ext {
	case ".css":
		return "text/css; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".svg":
		return "image/svg+xml"
	}
	return mime.TypeByExtension(ext)
}

// asset is the address of a static file.
func asset(name string) string {
	if f := assets[name]; f != nil {
		return f.address
	}
	panic("ui: there is no static file " + name) // a template names it: tests find that out
}

func static(w http.ResponseWriter, r *http.Request) {
	f := byAddress[r.URL.Path]
	if f == nil {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("Content-Type", f.kind)
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	h.Set("Vary", "Accept-Encoding")
	body := f.plain
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") && len(f.zipped()) < len(f.plain) {
		h.Set("Content-Encoding", "gzip")
		body = f.zipped()
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}
