package browser

import (
	"os"
	"testing"

	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// maxPicture bounds the picture of the README, in bytes.
const maxPicture = 200_000

// TestPicture writes the picture of the README to the file PICTURE: a day of temperatures
// in a group of simulated devices, with two outliers.
func TestPicture(t *testing.T) {
	file := os.Getenv("PICTURE")
	if file == "" {
		t.Skip("the picture is made by make picture")
	}
	n := start(t, func(c *config.Config) { c.Node = "n1" })
	n.coldRooms(t)
	w := open(t, n, size{1440, 860})
	w.colours("light")
	w.signIn("admin", apptest.AdminPassword)
	w.visit(coldStore + "+-room-23&instances=all") // room-23 has another unit
	w.see("with 2 outliers")
	w.see("Live, n1")
	picture, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
	if err != nil || len(picture) > maxPicture {
		t.Fatalf("%d bytes, at most %d: %v", len(picture), maxPicture, err)
	}
	if err := os.WriteFile(file, picture, 0o644); err != nil {
		t.Fatal(err)
	}
}
