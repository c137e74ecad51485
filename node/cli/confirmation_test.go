package cli

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/codec/platform"
)

func TestEffectsAreConfirmedByFlagOrAtTheTerminal(t *testing.T) {
	node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		for _, code := range []string{"first", "second"} {
			if !strings.Contains(strings.Join(r.Header.Values(platform.ConfirmHeader), ","), code) {
				w.WriteHeader(http.StatusConflict)
				fmt.Fprintf(w, `{"error":"a/Conflict","message":"For programs.","unconfirmed":[{"code":%q,"message":"It hurts."}]}`, code)
				return
			}
		}
		io.Copy(w, r.Body)
	}))
	defer node.Close()
	accepts := func(codes string) func(*platform.Plan) bool {
		return func(plan *platform.Plan) bool { return strings.Contains(codes, plan.Confirmation()) }
	}
	const advice = "It hurts. To go ahead, repeat the command with --confirm "
	for name, c := range map[string]struct {
		flag    []string
		askUser func(*platform.Plan) bool
		want    string
	}{
		"no consent":           {nil, nil, advice + "first"},
		"one of two flags":     {[]string{"first"}, nil, advice + "second"},
		"both flags":           {[]string{"first", "second"}, nil, "the body"},
		"yes to both":          {nil, accepts("first second"), "the body"},
		"no to the second":     {nil, accepts("first"), advice + "second"},
		"a flag and an answer": {[]string{"first"}, accepts("second"), "the body"},
	} {
		a := &nodeAPI{base: node.URL, token: "token", confirmed: c.flag, askUser: c.askUser}
		answer, err := a.do(http.MethodPost, "/change", []byte("the body"))
		got := string(answer)
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
