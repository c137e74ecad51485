package refusals

import (
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"dormouse/codec/wire"
	"dormouse/node/api"
)

// lines is a log without times.
func lines(b *strings.Builder) *slog.Logger {
	return slog.New(slog.NewTextHandler(b, &slog.HandlerOptions{ReplaceAttr: func(_ []string, a slog.Attr) slog.Attr {
		if a.Key == slog.TimeKey || a.Key == "reason" || a.Key == slog.MessageKey {
			return slog.Attr{}
		}
		return a
	}}))
}

// pass lets simulated time pass.
func pass(d time.Duration) { <-time.After(d) }

func from(address, name string) func() Refused {
	return func() Refused {
		return Refused{Path: wire.ReturnPath{Peer: netip.MustParseAddrPort(address)}, Endpoint: name}
	}
}

// known is a device of a tenant.
func known(tenant, name string) func() Refused {
	return func() Refused {
		r := from("192.0.2.9:5683", name)()
		r.Tenant, r.Device = tenant, "42"
		return r
	}
}

// TestOneLineAMinute: each cause has its own, and the next one counts those between.
func TestOneLineAMinute(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var log strings.Builder
		b := New(lines(&log))
		told := func(want ...string) {
			t.Helper()
			synctest.Wait()
			if got := strings.TrimSpace(log.String()); got != strings.Join(want, "\n") {
				t.Errorf("the log has\n%s\nwant\n%s", got, strings.Join(want, "\n"))
			}
			b.mu.Lock() // a timer writes the next line
			defer b.mu.Unlock()
			log.Reset()
		}
		b.Note(UnknownEndpoint, from("192.0.2.1:1", "a"))
		b.Note(Suspended, known("acme", "s"))
		told(`level=INFO endpoint=a identity="" address=192.0.2.1:1 listener=coap cause=unknown_endpoint`,
			`level=WARN endpoint=s identity="" address=192.0.2.9:5683 listener=coap cause=suspended`)
		for range 1000 {
			b.Note(UnknownEndpoint, from("192.0.2.1:1", "b"))
		}
		b.Miss(UnknownEndpoint)
		told("")
		pass(time.Minute)
		told(`level=INFO endpoint=b identity="" address=192.0.2.1:1 listener=coap cause=unknown_endpoint others=1000`)
		pass(time.Hour)
		b.Note(UnknownEndpoint, from("192.0.2.1:1", "c"))
		told(`level=INFO endpoint=c identity="" address=192.0.2.1:1 listener=coap cause=unknown_endpoint`)
		b.Note(UnknownEndpoint, from("192.0.2.1:1", "d"))
		b.Close()
		pass(time.Hour)
		told("")
	})
}

// TestFlood: what strangers send stays within bounds, hides nobody who comes from elsewhere,
// and is not looked at when there is too much of it.
func TestFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(slog.New(slog.DiscardHandler))
		defer b.Close()
		b.Note(UnknownEndpoint, from("198.51.100.1:5683", "one of ours"))
		looked := 0
		for i := range 100_000 {
			b.Note(UnknownEndpoint, func() Refused {
				looked++
				return from("192.0.2.1:1", fmt.Sprint("enemy ", i))()
			})
			if i%1000 == 999 {
				pass(time.Second)
			}
		}
		if looked > 100*perSecond+perSecond {
			t.Errorf("%d refusals were looked at in 100 s", looked)
		}
		list := b.Of("", true)
		if len(list) != maxPerAddress+1 || list[maxPerAddress].Endpoint != "one of ours" {
			t.Errorf("%d refusals, the last one %+v", len(list), list[len(list)-1])
		}
		for i := range 2 * Kept {
			pass(time.Second)
			b.Note(UnknownEndpoint, from(fmt.Sprintf("203.0.113.%d:1", i%250), "x"))
		}
		if list = b.Of("", true); len(list) != Kept || !strings.HasPrefix(list[0].Address, "203.0.113.199:") {
			t.Errorf("%d refusals, the first one %+v", len(list), list[0])
		}
		for i := range 2 * maxPages {
			pass(time.Second)
			b.Note(Suspended, known(fmt.Sprint("tenant", i), "s"))
		}
		if len(b.pages) != maxPages || len(b.Of(fmt.Sprint("tenant", 2*maxPages-1), false)) != 1 {
			t.Errorf("%d lists", len(b.pages))
		}
	})
}

// TestWhoSees: a tenant its own devices, management the strangers too.
func TestWhoSees(t *testing.T) {
	b := New(slog.New(slog.DiscardHandler))
	defer b.Close()
	b.Note(UnknownEndpoint, from("192.0.2.1:1", "stranger"))
	b.Note(Suspended, known("acme", "theirs"))
	b.Note(Suspended, known("", "ours"))
	for _, c := range []struct {
		tenant    string
		strangers bool
		want      string
	}{{"", true, "ours stranger"}, {"acme", false, "theirs"}, {"", false, "ours"}, {"other", false, ""}} {
		var names []string
		for _, r := range b.Of(c.tenant, c.strangers) {
			names = append(names, r.Endpoint)
		}
		if got := strings.Join(names, " "); got != c.want {
			t.Errorf("%q, %v sees %q, want %q", c.tenant, c.strangers, got, c.want)
		}
	}
}

// TestTheSameAgain counts, here and over nodes.
func TestTheSameAgain(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		one, two := New(slog.New(slog.DiscardHandler)), New(slog.New(slog.DiscardHandler))
		defer one.Close()
		defer two.Close()
		first := time.Now().UTC()
		one.Note(UnknownEndpoint, from("192.0.2.1:1", "a"))
		pass(time.Second)
		one.Note(UnknownEndpoint, from("192.0.2.1:2", "b"))
		one.Note(UnknownEndpoint, from("192.0.2.1:2", "a"))
		pass(time.Second)
		two.Note(UnknownEndpoint, from("192.0.2.1:3", "a"))
		got := Merge(one.Of("", true), two.Of("", true), nil)
		if len(got) != 2 || got[0].Count != 3 || got[0].Address != "192.0.2.1:3" || !got[0].First.Equal(first) || !got[0].Time.Equal(first.Add(2*time.Second)) || got[1].Endpoint != "b" {
			t.Errorf("%+v", got)
		}
	})
	var long []api.Refusal
	for i := range 3 * Kept {
		long = append(long, api.Refusal{Endpoint: fmt.Sprint(i), Time: time.Unix(int64(i), 0)})
	}
	if got := Merge(long); len(got) != Kept || got[0].Endpoint != fmt.Sprint(3*Kept-1) {
		t.Errorf("%d are left, the first is %+v", len(got), got[0])
	}
}

func TestClean(t *testing.T) {
	for text, want := range map[string]string{
		"":                     "",
		"urn:imei:1 Süd":       "urn:imei:1 Süd",
		"\x1b[2Ja\x00\x7f\n":   `\x1b[2Ja\x00\x7f\x0a`,
		"\xff\xfe":             `\xff\xfe`,
		"a\u202eb\u0085":       `a\u202eb\u0085`,
		"1234567890123456789ä": "1234567890123456789...",
	} {
		if got := clean(text, 20); got != want {
			t.Errorf("%q: %q, want %q", text, got, want)
		}
	}
}

// TestCauses: each has a name of its own and a sentence.
func TestCauses(t *testing.T) {
	seen := map[string]bool{}
	for c := range causes {
		if name := c.String(); name == "" || seen[name] {
			t.Errorf("cause %d is %q", c, name)
		} else {
			seen[name] = true
		}
		if s := c.sentence("the given reason", false); !strings.HasSuffix(s, ".") || strings.HasSuffix(s, "..") || (c == Other || c >= UnknownCA) != strings.Contains(s, "the given reason") {
			t.Errorf("%s: %s", c, s)
		}
	}
}

func TestAdviceAtTheBootstrapServerSparesTheLwM2MKey(t *testing.T) {
	for c, field := range map[Cause]string{UnknownIdentity: "bootstrapPskId", WrongKey: "bootstrapPskKey", UnknownKey: "bootstrapRawPublicKey"} {
		if s := c.sentence("", true); !strings.Contains(s, field) || strings.Contains(s, "credentials") || strings.Contains(c.sentence("", false), field) {
			t.Errorf("%s: %s", c, s)
		}
	}
}
