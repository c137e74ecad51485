package cli

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"dormouse/node/core/scope"
)

// The stream breaks off within a number, or within a name that has a line break.
func TestABrokenStreamLeavesOnlyWholeRows(t *testing.T) {
	for _, rest := range []string{"c,12", "\"c\r\nd"} {
		status, out, _ := runAgainst(t, func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("Content-Type", "text/csv")
			w.Header().Set("Content-Length", "1000")
			fmt.Fprint(w, "\ufeffname,value\r\n\"a\r\nb\",1\r\n"+rest)
		}, "measurements", "export")
		if status != Failed || out != "name,value\n\"a\nb\",1\n"+incompleteMark {
			t.Errorf("status %d, %q", status, out)
		}
	}
}

func TestAUserWhoIsLimitedToGroupsIsToldHowToSelectAnExport(t *testing.T) {
	status, _, told := runAgainst(t, func(w http.ResponseWriter, _ *http.Request) {
		w.WriteHeader(http.StatusForbidden)
		fmt.Fprintf(w, `{"error":"security/Forbidden","message":"Specify a parameter.","code":%q}`, scope.SourceRequired)
	}, "measurements", "export")
	if status != Failed || !strings.Contains(told, "selected devices. Name a device, or specify --group") || strings.Contains(told, "parameter") {
		t.Errorf("status %d, %s", status, told)
	}
}
