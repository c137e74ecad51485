package client_test

import (
	"errors"
	"testing"

	"dormouse/actors/client"
	"dormouse/actors/endpoint"
	"dormouse/internal/domain/records"
)

func TestEachSealedRowIsResealed(t *testing.T) {
	for _, class := range records.SealedClasses {
		_, err := client.Sealed(class, nil)
		if errors.Is(err, endpoint.ErrNotResealed) {
			t.Errorf("the class %q is Sealed, but endpoint.Sealed and the event Reseal do not know it", class)
		}
	}
}
