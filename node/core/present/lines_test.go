package present

import (
	"testing"

	"dormouse/actors/operations"
	"dormouse/internal/util/msgcode"
)

func TestReasonSaysWhichLinesRan(t *testing.T) {
	const two, refused = "write /3/0/15 secret\nexecute /3/0/5", `{"error":"4.04 Not Found"}`
	for _, c := range []struct{ text, results, failure, want string }{
		{"execute /3/0/5", "[" + refused + "]", "4.04 Not Found", "4.04 Not Found"},
		{two, "[{}," + refused + "]", "4.04 Not Found", "4.04 Not Found. Failed: line 2 (execute /3/0/5). Succeeded: line 1 (write /3/0/15)."},
		{two, "[{}]", "cancelled", "cancelled. Succeeded: line 1 (write /3/0/15). Not finished: line 2 (execute /3/0/5)."},
		{two, "", "cancelled", "cancelled"},
	} {
		if got, some := WithLines(c.failure, &operations.Operation{Text: c.text, Results: c.results}); got != c.want ||
			some != msgcode.ListsSucceededLines(got) || some != (got != c.failure) {
			t.Errorf("%q (lines succeeded: %t), want %q", got, some, c.want)
		}
	}
}
