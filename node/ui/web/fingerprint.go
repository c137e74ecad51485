package web

import (
	"bytes"
	"context"
	"fmt"
	"hash/fnv"
	"net/http"
	"time"

	"golang.org/x/net/html"
)

// Only the live parts of an open page are updated. Everything else, such as the choice of rows and the labels of
// buttons, is the page's fixed content. A page carries a fingerprint of its fixed content. From time to time, the event
// stream loads the whole page as a browser would, and sends the fingerprint of the result. If the two fingerprints
// differ, the browser offers to reload the page. No page needs code of its own for this.

const (
	// fingerprintHeader is the response header in which a page passes its fingerprint to the event stream.
	fingerprintHeader = "Dormouse-Fingerprint"
	// firstCheckDelay is the time from the start of a stream to its first check of the fixed content. It is short,
	// because a stream also starts when the user returns to a tab that was hidden for hours.
	firstCheckDelay = 2 * time.Second
	// minCheckPause is the shortest pause between two checks.
	minCheckPause = 10 * time.Second
)

// HasLiveParts reports whether the page has rendered a live part so far. Only such a page claims to be up to date,
// and needs a fingerprint.
func (f *Frame) HasLiveParts() bool { return len(f.parts) > 0 }

// Fingerprint returns the fingerprint of the page as far as it has been rendered, so the layout calls it last. It
// returns "" for the response to a form, which differs from the page that the stream loads. The browser then asks for
// an immediate check, and keeps that fingerprint.
func (f *Frame) Fingerprint() string {
	if !f.Posted && !f.forStream {
		f.fingerprint = fingerprintOf(f.output.Bytes(), f.parts)
	}
	return f.fingerprint
}

// fingerprintOf hashes the text in the element "main" of a page. Of a live part, it includes only the ID. It leaves out
// three things that differ between two loads of an unchanged page:
//   - The text of times, such as "2 min ago".
//   - The suggestions of input fields, whose device counts change with every check-in.
//   - Attributes, which hold tokens and the time of loading.
func fingerprintOf(page []byte, liveParts map[string]string) string {
	sum := fnv.New64a()
	tokens := html.NewTokenizer(bytes.NewReader(page))
	isInMain := false
	for tokens.Next() != html.ErrorToken {
		token := tokens.Token()
		switch {
		case token.Type == html.TextToken && isInMain:
			fmt.Fprintln(sum, token.Data)
		case token.Type != html.StartTagToken:
		case token.Data == "main":
			isInMain = true
		case token.Data == "time", token.Data == "datalist":
			skipElement(tokens, token.Data)
		default:
			id := idOf(token)
			if _, isLive := liveParts[id]; isLive {
				fmt.Fprintln(sum, id)
				skipElement(tokens, token.Data)
			}
		}
	}
	return fmt.Sprintf("%x", sum.Sum64())
}

func idOf(tag html.Token) string {
	for _, attribute := range tag.Attr {
		if attribute.Key == "id" {
			return attribute.Val
		}
	}
	return ""
}

// skipElement advances to the end tag of the element whose start tag was read last.
func skipElement(tokens *html.Tokenizer, name string) {
	for depth := 1; depth > 0; {
		kind := tokens.Next()
		tag, _ := tokens.TagName()
		switch {
		case kind == html.ErrorToken:
			return
		case kind == html.StartTagToken && string(tag) == name:
			depth++
		case kind == html.EndTagToken && string(tag) == name:
			depth--
		}
	}
}

// isCheckDue reports whether the stream should check the fixed content now. It does not check a page that is
// resting, or about which the browser already shows a warning.
func (p *Stream) isCheckDue() bool {
	return !p.isPaused && !p.unavailable && p.failure == "" && !time.Now().Before(p.nextCheck)
}

// checkFixedContent loads the whole page, and returns its fingerprint. It returns "" if the page cannot be loaded, or
// no longer has live parts.
func (p *Stream) checkFixedContent(ctx context.Context, r *http.Request, address string) string {
	begun := time.Now()
	header, _ := p.site.requestPage(ctx, r, p.user, address) // refresh has reported an invalid address; the header is then nil
	fingerprint := header.Get(fingerprintHeader)
	pause := max(minCheckPause, restFactor*time.Since(begun))
	if fingerprint == "" {
		pause = min(pause, maxRestAfterFailure)
	}
	p.nextCheck = time.Now().Add(pause)
	return fingerprint
}
