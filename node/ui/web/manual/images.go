package manual

import (
	"bytes"
	"net/http"
	"path"
	"strings"
	"time"

	"dormouse/docs"
)

// ImageRoot is the URL path prefix under which the manual's diagrams and screenshots are served.
const ImageRoot = Root + "/images/"

// imageTypes has the media types of the images. They are fixed here because the operating
// system's table differs between machines.
var imageTypes = map[string]string{".png": "image/png", ".svg": "image/svg+xml"}

// ServeImage sends the image whose address is below ImageRoot. The images are the same in every
// installation, so the request needs no login.
func ServeImage(w http.ResponseWriter, r *http.Request) {
	name := strings.TrimPrefix(r.URL.Path, ImageRoot)
	image, err := docs.Images.ReadFile("images/" + name)
	if err != nil {
		http.NotFound(w, r)
		return
	}
	w.Header().Set("Content-Type", imageTypes[path.Ext(name)])
	w.Header().Set("Cache-Control", "public, max-age=3600")
	http.ServeContent(w, r, "", time.Time{}, bytes.NewReader(image))
}
