package script

import (
	"fmt"
	"strings"
	"time"
)

// These are the failure messages for a script that exceeds a limit. Each message contains a keyword that
// identifies its limit (see Result.Failure), and must not contain the keyword of another limit.
const (
	sourceFailure = "the script is larger than the limit of 256 KiB"
	resultFailure = "the script's result is larger than the limit of 1 MiB"
	memoryFailure = "the script exceeded its memory limit of 16 MiB"
	stackFailure  = "the script exceeded its stack limit of 1000 nested calls"
)

func timedOut(limit time.Duration) reply {
	failure := fmt.Sprintf("the script exceeded its CPU time limit of %d ms", limit.Milliseconds())
	return reply{Result: Result{Failure: failure}, TimedOut: true}
}

// truncate shortens text to at most size bytes without splitting a UTF-8 character.
func truncate(text string, size int) string {
	return strings.ToValidUTF8(text[:min(len(text), size)], "")
}
