package campaigns

import (
	"errors"
	"fmt"
	"testing"

	"dormouse/node/api"
)

func TestOnlyAConcurrentChangeIsTriedAgain(t *testing.T) {
	_, sentence := api.Judge(errChanged)
	for err, want := range map[error]bool{
		nil:                                   false,
		errChanged:                            true,
		fmt.Errorf("calling: %w", errChanged): true,
		api.Refuse(api.ErrConflict, "%s", sentence):                         true, // as it comes from another node
		api.Refuse(api.ErrConflict, "The campaign %q has ended.", sentence): false,
		api.Refuse(api.ErrUnprocessable, "%s", sentence):                    false,
		errors.New(sentence): false,
	} {
		if isChanged(err) != want {
			t.Errorf("%v: want %t", err, want)
		}
	}
}
