package browser

import (
	"bytes"
	"cmp"
	"image"
	"image/color"
	"image/draw"
	"image/png"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
	"dormouse/node/config"
	"dormouse/node/service/campaigns/rollout"
)

// maxPicture is the maximum size of a screenshot in bytes. The screenshots of the manual are built into the program.
const maxPicture = 80_000

// maxDemoPicture is the maximum size of the README's picture of the demo, which is not built into the program.
const maxDemoPicture = 160_000

// TestPicture writes the screenshots of the README and the manual below the folder PICTURES.
func TestPicture(t *testing.T) {
	docs := os.Getenv("PICTURES")
	if docs == "" {
		t.Skip("make picture takes the screenshots")
	}
	begin := func(t *testing.T) (*node, *window) {
		n := start(t, acceptUnknown, noProbation, mayDecode, func(c *config.Config) { c.Node = "n1" })
		w := open(t, n, size{1280, 800})
		w.colours("light")
		w.signIn("admin", apptest.AdminPassword)
		return n, w
	}
	t.Run("demo", func(t *testing.T) {
		w := open(t, &node{}, size{1600, 900})
		d := startDemo(t, installPrograms(t))
		d.await("The demo is complete")
		w.base = strings.TrimSuffix(d.printed["Open"], "/ui/")
		w.colours("light")
		w.signIn(d.printed["Name"], d.printed["Password"])
		w.visit("/ui/map")
		w.until("the markers", mapDrawn)
		w.until("the streets", tilesLoaded)
		w.savePictureWithin(filepath.Join(docs, "demo.png"), maxDemoPicture)
		w.leave()
	})
	t.Run("chart", func(t *testing.T) {
		n, w := begin(t)
		n.coldRooms(t)
		w.resize(size{1440, 860})
		w.visit(coldStore + "+-room-20+-room-23") // a second sensor and another unit would each add a note
		w.see("with 2 outliers")
		w.savePicture(filepath.Join(docs, "web.png"))
	})
	t.Run("town", func(t *testing.T) {
		n, w := begin(t)
		w.visit(town(t, n))
		w.savePicture(filepath.Join(docs, "images", "device-page.png"))
		w.visit("/ui/")
		w.savePicture(filepath.Join(docs, "images", "overview-page.png"))
	})
	t.Run("campaign", func(t *testing.T) {
		n, w := begin(t)
		n.releaseFleet(t, 14, 6)
		w.visit(n.campaignAt(t, rollout.Paused, `{"name":"Meter 4.2.1","firmware":{"name":"Meter","version":"4.2.1"},`+
			`"targets":{"filter":"flow"},"canary":{"devices":8},"watch":"0s","limits":{"startsPerMinute":6000,"perCell":0}}`))
		w.see("hardware C")
		w.savePicture(filepath.Join(docs, "images", "campaign-page.png"))
	})
}

// savePicture saves a screenshot that is small enough for the manual.
func (w *window) savePicture(file string) {
	w.t.Helper()
	w.savePictureWithin(file, maxPicture)
}

// savePictureWithin saves the window as a PNG file with 256 colours, which is much smaller than the browser's own file.
func (w *window) savePictureWithin(file string, maxBytes int) {
	w.t.Helper()
	w.see("Live, ")
	shot, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
	if err != nil {
		w.t.Fatal(err)
	}
	picture, err := png.Decode(bytes.NewReader(shot))
	if err != nil {
		w.t.Fatal(err)
	}
	small := image.NewPaletted(picture.Bounds(), commonColours(picture))
	draw.Draw(small, small.Rect, picture, image.Point{}, draw.Src)
	var out bytes.Buffer
	if err := (&png.Encoder{CompressionLevel: png.BestCompression}).Encode(&out, small); err != nil || out.Len() > maxBytes {
		w.t.Fatalf("%s has %d bytes, and may have %d: %v", file, out.Len(), maxBytes, err)
	}
	if err := os.WriteFile(file, out.Bytes(), 0o644); err != nil {
		w.t.Fatal(err)
	}
}

// commonColours returns up to 256 colours of a picture: the 64 most frequent, and then one of each group of
// similar colours, so that small icons keep their colour.
func commonColours(picture image.Image) color.Palette {
	counts := map[color.Color]int{}
	for y := range picture.Bounds().Dy() {
		for x := range picture.Bounds().Dx() {
			counts[picture.At(x, y)]++
		}
	}
	colours := slices.SortedFunc(maps.Keys(counts), func(a, b color.Color) int { return cmp.Compare(counts[b], counts[a]) })
	var palette color.Palette
	taken := map[[3]uint32]bool{}
	for i, c := range colours {
		r, g, b, _ := c.RGBA()
		if group := [3]uint32{r >> 12, g >> 12, b >> 12}; i < 64 || !taken[group] {
			palette, taken[group] = append(palette, c), true
		}
	}
	return palette[:min(len(palette), 256)]
}
