package browser

import (
	"os"
	"testing"
	"time"

	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
	"dormouse/node/config"
)

// maxPicture bounds the picture of the README, in bytes.
const maxPicture = 200_000

// TestPicture writes the picture of the README to the file PICTURE: a simulated meter that
// sleeps, with operations that are done and others that wait for it.
func TestPicture(t *testing.T) {
	file := os.Getenv("PICTURE")
	if file == "" {
		t.Skip("the picture is made by make picture")
	}
	n := start(t, acceptUnknown, mayDecode, func(c *config.Config) { c.Node, c.AwakeTime = "n1", 20*time.Second })
	device := town(t, n)
	for _, text := range []string{"read /3424/0/1", "read /3/0", "observe /3/0/9"} {
		n.carryOut(t, device, text)
	}
	w := open(t, n, size{1440, 740})
	w.colours("light")
	w.signIn("admin", apptest.AdminPassword)
	w.visit(device)
	w.see("Asleep")
	w.press("Write UTC Offset")
	w.fill("New value of UTC Offset", "+01:00")
	w.press("Write")
	w.press("Read Firmware Version")
	w.row("3", "2nd in line")
	w.visit(device)
	w.see("Live, n1")
	picture, err := chromedp.Run(w.ctx, chromedp.CaptureScreenshot())
	if err != nil || len(picture) > maxPicture {
		t.Fatalf("%d bytes, at most %d: %v", len(picture), maxPicture, err)
	}
	if err := os.WriteFile(file, picture, 0o644); err != nil {
		t.Fatal(err)
	}
}
