package cli

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"dormouse/persistence/archive"
)

func TestBackupWarnsOfAClockThatIsAhead(t *testing.T) {
	for response, want := range map[string]bool{`{"differenceSeconds":90000}`: true, `{"differenceSeconds":7200}`: false, `{"differenceSeconds":-90000}`: false, "": false} {
		node := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if response == "" { // the request fails
				w.WriteHeader(http.StatusServiceUnavailable)
			}
			fmt.Fprint(w, response)
		}))
		var printed strings.Builder
		if got := (&invocation{System: System{Err: &printed}}).warnOfClockAhead(&nodeAPI{base: node.URL, token: "token"}, new(archive.Manifest)); got != want || (printed.Len() > 0) != want {
			t.Errorf("%s: got %t and %q", response, got, &printed)
		}
		node.Close()
	}
}
