package browser

import (
	"archive/zip"
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/input"
	"github.com/chromedp/chromedp"

	"dormouse/node/app/apptest"
)

// A maker's definitions come as a ZIP file or as a folder, which somebody chooses or drops.
func TestDefinitionsInAFolderOrAZIPFile(t *testing.T) {
	t.Parallel()
	pump := strings.NewReplacer("3303", "40000", "Temperature", "Pump").Replace(temperatureDDF)
	files := fstest.MapFS{
		"3303.xml": {Data: []byte(temperatureDDF)}, "own/pump.XML": {Data: []byte(pump)}, "own/._pump.XML": {Data: []byte("no XML")},
		".git/old.xml": {Data: []byte("no XML")}, "LWM2M.xsd": {Data: []byte("no XML")},
	}
	var packed bytes.Buffer
	archive, folder, zipped := zip.NewWriter(&packed), t.TempDir(), filepath.Join(t.TempDir(), "maker.zip")
	if err := errors.Join(os.CopyFS(folder, files), archive.AddFS(files), archive.Close(), os.WriteFile(zipped, packed.Bytes(), 0o600)); err != nil {
		t.Fatal(err)
	}
	w := open(t, start(t, acceptUnknown), desktop)
	w.signIn("admin", apptest.AdminPassword)
	drop := func(ctx context.Context, at *chromedp.Target) (chromedp.Void, error) {
		place := ask[[2]float64](w, `(() => { const r = document.querySelector(".upload label").getBoundingClientRect(); return [r.x + 5, r.y + 5] })()`)
		data := &input.DragData{Items: []*input.DragDataItem{}, Files: []string{folder}, DragOperationsMask: 1}
		var failed error
		for _, step := range []input.DispatchDragEventType{input.DispatchDragEventTypeDragEnter, input.DispatchDragEventTypeDragOver, input.DispatchDragEventTypeDrop} {
			_, err := cdp.Call(ctx, at, input.DispatchDragEvent, input.DispatchDragEventParams{Type: step, X: place[0], Y: place[1], Data: data})
			failed = errors.Join(failed, err)
		}
		return chromedp.Void{}, failed
	}
	choose := func(field, file string) chromedp.Action[chromedp.Void] {
		return chromedp.SetUploadFiles(chromedp.CSS(field), []string{file})
	}
	for _, give := range []chromedp.Action[chromedp.Void]{choose("#folder", folder), drop, choose("#file", zipped)} {
		w.visit("/ui/types")
		w.do(give)
		w.see("Create 2")
		w.lacks("Skipped because of errors")
	}
	w.press("Create 2")
	w.press("Pump")
}
