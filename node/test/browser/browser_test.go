// Package browser tests the web interface in Chromium, with a real node and simulated devices. Every page that a test
// opens must be free of console errors, of violations of the Content-Security-Policy, and of requests that fail.
//
// Chromium and axe-core (npm ci in this folder) are needed; without them the tests are left
// out, except in CI.
package browser

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/emulation"
	"github.com/chromedp/cdproto/log"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/cdproto/runtime"
	"github.com/chromedp/chromedp"
)

// patience is how long a test waits for something to be seen, on a busy machine.
const patience = 30 * time.Second

// browser is one process of Chromium for all tests of the package.
var browser = sync.OnceValues(func() (context.Context, error) {
	path, err := exec.LookPath("chromium-headless-shell") // the same engine, which starts and navigates much faster
	if err != nil {
		path, err = exec.LookPath("chromium")
	}
	if err != nil {
		return nil, fmt.Errorf("chromium is not installed: %w", err)
	}
	options := append(chromedp.DefaultExecAllocatorOptions[:],
		chromedp.ExecPath(path), chromedp.Flag("hide-scrollbars", true), chromedp.Flag("font-render-hinting", "none"), chromedp.Flag("disable-gpu", true))
	if os.Getuid() == 0 {
		options = append(options, chromedp.NoSandbox) // it refuses to start with one
	}
	allocated, _ := chromedp.NewExecAllocator(context.Background(), options...)
	ctx, _ := chromedp.NewContext(allocated)
	return ctx, chromedp.Do(ctx)
})

func TestMain(m *testing.M) {
	code := m.Run()
	if started.Load() {
		if ctx, err := browser(); err == nil {
			_ = chromedp.Cancel(ctx) // the process ends with it, or with ours
		}
	}
	os.Exit(code)
}

// started says that a test asked for the browser.
var started atomic.Bool

// size is that of a window, in CSS pixels.
type size struct{ width, height int64 }

var (
	desktop = size{1440, 900}
	phone   = size{390, 844}
	narrow  = size{320, 640}
)

// window is one in which somebody looks at pages of a node.
type window struct {
	t    *testing.T
	ctx  context.Context
	base string
	// close checks the console and closes the window. It runs once, at the end of the test at the latest.
	close func()

	mu     sync.Mutex
	faults []string
}

// open opens a window with cookies of its own, until the end of the test.
func open(t *testing.T, n *node, s size) *window {
	t.Helper()
	started.Store(true)
	parent, err := browser()
	if err != nil {
		missing(t, "%v (Debian: chromium-headless-shell or chromium)", err)
	}
	ctx, cancel := chromedp.NewContext(parent, chromedp.WithNewBrowserContext())
	w := &window{t: t, ctx: ctx, base: "http://" + n.address}
	w.close = sync.OnceFunc(func() {
		w.well()
		cancel()
	})
	t.Cleanup(w.close)
	if err := chromedp.Listen(ctx, w.listen); err != nil {
		t.Fatal(err)
	}
	w.do(chromedp.Func(func(ctx context.Context, at *chromedp.Target) error {
		_, err := cdp.Call(ctx, at, log.Enable, cdp.Empty{})
		return err
	}))
	w.resize(s)
	return w
}

func (w *window) resize(s size) {
	w.t.Helper()
	if s.width < 600 {
		w.do(chromedp.EmulateViewport(s.width, s.height, chromedp.EmulateMobile, chromedp.EmulateTouch))
		return
	}
	w.do(chromedp.EmulateViewport(s.width, s.height))
}

// colours are those that the system asks for: light or dark. They change at once.
func (w *window) colours(scheme string) {
	w.t.Helper()
	w.do(chromedp.Func(func(ctx context.Context, at *chromedp.Target) error {
		_, err := cdp.Call(ctx, at, emulation.SetEmulatedMedia, emulation.SetEmulatedMediaParams{Features: []*emulation.MediaFeature{{Name: "prefers-color-scheme", Value: scheme}, {Name: "prefers-reduced-motion", Value: "reduce"}}})
		return err
	}))
}

func (w *window) listen(event any) {
	switch e := event.(type) {
	case *runtime.EventExceptionThrown:
		w.fault("an exception: " + exception(e.ExceptionDetails))
	case *log.EventEntryAdded:
		if e.Entry.Level == log.EntryLevelError {
			w.fault(e.Entry.Text + " " + e.Entry.URL)
		}
	}
}

func exception(d *runtime.ExceptionDetails) string {
	if d.Exception != nil && d.Exception.Description != "" {
		return d.Exception.Description
	}
	return d.Text
}

func (w *window) fault(text string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.faults = append(w.faults, text)
}

// well fails the test for what the console said so far, and forgets it.
func (w *window) well() {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, f := range w.faults {
		w.t.Errorf("the browser's console: %s", f)
	}
	w.faults = nil
}

// expected takes back what the console said, where a test provoked it: a refusal, say.
func (w *window) expected(part string) {
	w.t.Helper()
	w.mu.Lock()
	defer w.mu.Unlock()
	kept := w.faults[:0]
	for _, f := range w.faults {
		if !strings.Contains(f, part) {
			kept = append(kept, f)
		}
	}
	w.faults = kept
}

func (w *window) do(steps ...chromedp.Action[chromedp.Void]) {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, patience)
	defer cancel()
	if err := chromedp.Do(ctx, steps...); err != nil {
		w.t.Fatalf("%v; the page says:\n%s", err, w.text())
	}
}

// text is what can be read now.
func (w *window) text() string {
	ctx, cancel := context.WithTimeout(w.ctx, patience)
	defer cancel()
	text, err := chromedp.Run(ctx, chromedp.Evaluate[string](`document.body ? document.body.innerText : ""`))
	if err != nil {
		return err.Error()
	}
	return text
}

// visit opens a page.
func (w *window) visit(path string) {
	w.t.Helper()
	w.do(chromedp.Navigate(w.base + path))
}

// back presses the browser's Back button. A script cannot do this reliably, because the browser may leave the page
// before the script's result arrives. chromedp.NavigateBack waits for a load event, which htmx's history does not cause.
func (w *window) back() {
	w.t.Helper()
	w.do(chromedp.Func(func(ctx context.Context, at *chromedp.Target) error {
		history, err := cdp.Call(ctx, at, page.GetNavigationHistory, cdp.Empty{})
		if err != nil {
			return err
		}
		previous := history.Entries[history.CurrentIndex-1]
		_, err = cdp.Call(ctx, at, page.NavigateToHistoryEntry, page.NavigateToHistoryEntryParams{EntryID: previous.ID})
		return err
	}))
}

// ask evaluates an expression in the page.
func ask[T any](w *window, expression string) T {
	w.t.Helper()
	ctx, cancel := context.WithTimeout(w.ctx, patience)
	defer cancel()
	v, err := chromedp.Run(ctx, chromedp.Evaluate[T](expression))
	if err != nil {
		w.t.Fatalf("%s: %v; the page says:\n%s", expression, err, w.text())
	}
	return v
}

// settled is true when the scripts of a page have run, and htmx is not about to replace it.
const settled = `document.readyState === "complete" && !document.querySelector(".htmx-request, .htmx-swapping, .htmx-settling")`

// until waits for an expression to be true in a page that has settled.
func (w *window) until(what, expression string) {
	w.t.Helper()
	deadline := time.Now().Add(patience)
	for {
		last := time.Now().After(deadline) // on a busy machine one look can outlast the patience
		// The browser refuses to evaluate while it goes from one page to the next.
		ctx, cancel := context.WithTimeout(w.ctx, patience)
		is, err := chromedp.Run(ctx, chromedp.Evaluate[bool]("(() => { try { return "+settled+" && !!("+expression+") } catch { return false } })()"))
		cancel()
		if is {
			return
		}
		if last {
			w.t.Fatalf("%s did not come (%v); the page says:\n%s", what, err, w.text())
		}
		w.pause()
	}
}

// pause is between two looks at a page.
func (w *window) pause() {
	select {
	case <-w.ctx.Done():
	case <-time.After(50 * time.Millisecond):
	}
}

// see waits until a text can be read in the page.
func (w *window) see(text string) {
	w.t.Helper()
	w.until(fmt.Sprintf("%q", text), "document.body.innerText.includes("+quoted(text)+")")
}

// awaitGone waits until a text cannot be read any more.
func (w *window) awaitGone(text string) {
	w.t.Helper()
	w.until(fmt.Sprintf("a page without %q", text), "!document.body.innerText.includes("+quoted(text)+")")
}

// lacks fails where a text can be read.
func (w *window) lacks(text string) {
	w.t.Helper()
	if strings.Contains(w.text(), text) {
		w.t.Errorf("the page says %q:\n%s", text, w.text())
	}
}

// press clicks the first link or button with that name, as it is read or as a screen reader
// tells it.
func (w *window) press(name string) {
	w.t.Helper()
	find := `[...document.querySelectorAll("a, button, summary, label")].find(e => e.checkVisibility() && ((e.getAttribute("aria-label") || e.innerText).trim() === ` + quoted(name) + `))`
	w.until("a button "+name, find+".click(), true") // in one step, because a live page may replace the button
}

// withoutChips empties the control for selections to which the input e belongs, if there is one.
const withoutChips = `for (const field of e.closest(".selector")?.querySelectorAll("[name]") ?? []) field.value = "", field.dispatchEvent(new Event("input"))`

// openAdder opens the form for adding, if the page has one.
const openAdder = `document.querySelector(".adder:not([open]) > summary")?.click()`

// fill types into the field with that label. If that field is not in sight, it opens the page's form for adding.
func (w *window) fill(label, value string) {
	w.t.Helper()
	find := `[...document.querySelectorAll("input, select, textarea")].find(e => e.type !== "hidden" && (e.getAttribute("aria-label") === ` + quoted(label) + ` || [...(e.labels || [])].some(l => l.innerText.trim() === ` + quoted(label) + `)))`
	w.until("a field "+label, `(() => { const e = `+find+`; if (!e?.checkVisibility()) `+openAdder+`; e.focus(); `+withoutChips+`; e.value = `+quoted(value)+`; e.dispatchEvent(new Event("input", {bubbles: true})); e.dispatchEvent(new Event("change", {bubbles: true})); return true })()`)
}

// signIn is what everybody does first.
func (w *window) signIn(name, password string) {
	w.t.Helper()
	w.visit("/ui/signin")
	w.fill("Name", name)
	w.fill("Password", password)
	w.press("Sign in")
	w.until("the first page", `!location.pathname.endsWith("/signin")`)
}

// quoted is a text as a script has it.
func quoted(text string) string {
	b, _ := json.Marshal(text) // a string
	return string(b)
}

// missing ends a test for want of something that CI must have.
func missing(t *testing.T, format string, args ...any) {
	t.Helper()
	if os.Getenv("CI") == "true" {
		t.Fatalf(format, args...)
	}
	t.Skipf(format, args...)
}
