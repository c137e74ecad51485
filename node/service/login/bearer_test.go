package login

import (
	"log/slog"
	"os"
	"strings"
	"testing"

	"dormouse/node/api/access"
)

func TestLongTokensPassAndRefusalsAreLogged(t *testing.T) {
	log, err := os.Create(t.TempDir() + "/log")
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	long := "a.b." + strings.Repeat("c", 20<<10)
	w := newWorld(t, 1, func(o *options) {
		o.Bearer, o.Log = verifier{access.Secret(long): {"acme", "ann"}, "a.b.d": {"acme", "nobody"}}, slog.New(slog.NewTextHandler(log, nil))
	})
	login := func(token string) (string, error) {
		_, err := w.Login(t.Context(), access.Request{Authorization: "Bearer " + token, Source: home})
		text, _ := os.ReadFile(log.Name())
		return string(text), err
	}
	if _, err := login(long); err != nil {
		t.Errorf("a long token: %v", err)
	}
	for token, reason := range map[string]string{"a.b.d": "no enabled user nobody", "a.b.e": "not mine", long + long: "the limit is 24576"} {
		if text, err := login(token); err != access.ErrUnauthorized || !strings.Contains(text, reason) || strings.Contains(text, token) {
			t.Errorf("%.10s: %v, and the log lacks %q: %s", token, err, reason, text)
		}
	}
	for range 40 {
		_, _ = login(long + long)
	}
	if text, _ := login(long + long); strings.Count(text, "rejected an OpenID Connect token") != 30 {
		t.Errorf("the log is not bounded: %s", text)
	}
}
