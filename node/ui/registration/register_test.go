package registration

import "testing"

func TestFieldErrorsAreSentences(t *testing.T) {
	for reason, want := range map[string]string{
		"must be true or false":                       "It must be true or false.",
		"cannot be used: the key is too short":        "It cannot be used: the key is too short.",
		"a value is required unless “Lost” is on":     "A value is required unless “Lost” is on.",
		"this value has no effect while “Lost” is on": "This value has no effect while “Lost” is on.",
	} {
		if got := describeFieldError(reason, "", &formField{}); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
