package script

import (
	"fmt"
	"strings"
	"time"
)

// The sentences for limits. None has the word of another limit.
const (
	sourceFailure = "the script is larger than 256 KiB"
	resultFailure = "the script's result is larger than 1 MiB"
	memoryFailure = "the script needs more than its 16 MiB of memory"
	stackFailure  = "the script overflows its stack of 1000 nested calls"
)

func timedOut(limit time.Duration) reply {
	failure := fmt.Sprintf("the script needs more than its %d ms of CPU time", limit.Milliseconds())
	return reply{Result: Result{Failure: failure}, TimedOut: true}
}

// truncate cuts a text to at most size bytes, between two characters.
func truncate(text string, size int) string {
	return strings.ToValidUTF8(text[:min(len(text), size)], "")
}
