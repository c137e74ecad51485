package operations

import (
	"strings"
	"testing"

	"dormouse/actors/command"
	"dormouse/internal/util/msgcode"
)

// The words are stored, so they must not change.
func TestIsUnknown(t *testing.T) {
	for failure, want := range map[string]bool{
		"sent, answer unknown":                     true,
		"sent, answer unknown: the device is mute": true,
		"cancelled: sent, answer unknown":          false,
		"":                                         false,
	} {
		if IsUnknown(failure) != want {
			t.Errorf("%q: want %t", failure, want)
		}
	}
}

func TestFirstFailureKeepsItsCode(t *testing.T) {
	op := &Operation{Status: Failed}
	for _, code := range []msgcode.Code{msgcode.AnswerUnknown, ""} {
		op.AddResult(&command.Result{Error: "any wording", ErrorCode: code})
	}
	record := op.Append(nil)
	op, err := Parse(record)
	if err != nil || op.Code() != msgcode.AnswerUnknown || record[2] != 0x82 || !strings.HasSuffix(string(record), "\x0eANSWER_UNKNOWN") {
		t.Fatalf("%q is read as %+v, %v", record, op, err)
	}
	if op.SetFailure("cancelled"); op.Code() != "" {
		t.Errorf("another failure has inherited the code %s", op.Code())
	}
}
