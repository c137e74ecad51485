package driver

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/node/backend"
)

func TestOnlyAConcurrentChangeIsTriedAgain(t *testing.T) {
	_, sentence := backend.Judge(errChanged)
	for err, want := range map[error]bool{
		nil:                                   false,
		errChanged:                            true,
		fmt.Errorf("calling: %w", errChanged): true,
		backend.Refuse(backend.ErrConflict, "%s", sentence):                         true, // as it comes from another node
		backend.Refuse(backend.ErrConflict, "The campaign %q has ended.", sentence): false,
		backend.Refuse(backend.ErrUnprocessable, "%s", sentence):                    false,
		errors.New(sentence): false,
	} {
		if isChanged(err) != want {
			t.Errorf("%v: want %t", err, want)
		}
	}
}
