package web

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

	"github.com/tdewolff/minify/v2"
	"github.com/tdewolff/minify/v2/css"
	"github.com/tdewolff/minify/v2/js"
)

// AssetRoot is the path prefix of the static files.
const AssetRoot = "/ui/static/"

//go:embed static
var staticFiles embed.FS

// staticFile is an embedded file. Its URL contains a hash of its content, so browsers may cache it
// for ever.
type staticFile struct {
	address string
	kind    string
	// plain returns the minified content, and zipped returns that content compressed with gzip. Both compute
	// their result on first use, so that the program starts quickly.
	plain, zipped func() []byte
}

// assets holds the static files by name, and assetsByAddress holds them by URL.
var assets, assetsByAddress = loadAssets()

// loadAssets reads the embedded files and gives each its URL.
func loadAssets() (assets, byAddress map[string]*staticFile) {
	assets = map[string]*staticFile{}
	byAddress = map[string]*staticFile{}
	entries, err := staticFiles.ReadDir("static")
	if err != nil {
		panic(err) // the files are embedded
	}
	for _, e := range entries {
		name := e.Name()
		b, err := staticFiles.ReadFile("static/" + name)
		if err != nil {
			panic(err)
		}
		sum := sha256.Sum256(b)
		ext := path.Ext(name)
		f := &staticFile{
			plain: sync.OnceValue(func() []byte { return minified(name, b) }), kind: contentTypeOf(ext),
			address: AssetRoot + strings.TrimSuffix(name, ext) + "-" + hex.EncodeToString(sum[:6]) + ext,
		}
		f.zipped = sync.OnceValue(func() []byte {
			var z bytes.Buffer
			w, _ := gzip.NewWriterLevel(&z, gzip.BestCompression) // the level is valid
			w.Write(f.plain())                                    // writing to memory cannot fail
			w.Close()
			return z.Bytes()
		})
		assets[name] = f
		byAddress[f.address] = f
	}
	return assets, byAddress
}

// minified removes comments and white space from a stylesheet or script, and shortens local names, to reduce the download
// size of each page. Files that are already minified are returned unchanged, which preserves their licence comments. So
// are files of other types, and files that cannot be minified.
func minified(name string, source []byte) []byte {
	minifier := map[string]minify.MinifierFunc{
		".css": css.Minify, ".js": js.Minify,
	}[path.Ext(name)]
	var out bytes.Buffer
	if minifier == nil || strings.Contains(name, ".min.") ||
		minifier(minify.New(), &out, bytes.NewBuffer(bytes.Clone(source)), nil) != nil {
		return source
	}
	return out.Bytes()
}

// contentTypeOf returns the media type for a file extension. The common ones are fixed here,
// because the system's table differs between machines.
func contentTypeOf(ext string) string {
	switch ext {
	case ".css":
		return "text/css; charset=utf-8"
	case ".js":
		return "text/javascript; charset=utf-8"
	case ".json":
		return "application/json"
	case ".svg":
		return "image/svg+xml"
	}
	return mime.TypeByExtension(ext)
}

// AssetAddress returns the URL of a static file.
func AssetAddress(name string) string {
	if f := assets[name]; f != nil {
		return f.address
	}
	panic("ui: there is no static file " + name) // TestTemplates checks every name that templates use
}

// ServeAsset sends a static file, compressed if the browser accepts that.
func ServeAsset(w http.ResponseWriter, r *http.Request) {
	f := assetsByAddress[r.URL.Path]
	if f == nil {
		http.NotFound(w, r)
		return
	}
	h := w.Header()
	h.Set("Content-Type", f.kind)
	h.Set("Cache-Control", "public, max-age=31536000, immutable")
	h.Set("Vary", "Accept-Encoding")
	body := f.plain()
	if strings.Contains(r.Header.Get("Accept-Encoding"), "gzip") && len(f.zipped()) < len(body) {
		h.Set("Content-Encoding", "gzip")
		body = f.zipped()
	}
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(body))
}
