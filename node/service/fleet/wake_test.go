package fleet

import (
	"errors"
	"testing"

	"dormouse/codec/format"
)

// The device does not exist, so its leader would reject the change with another error.
func TestTheReceivingNodeRejectsAWakeNumberBeforeLevel8(t *testing.T) {
	inTime(t, func(t *testing.T, f *node) {
		f.env.Level = func() format.Level { return format.Seventh }
		_, err := f.ChangeRegistration(t.Context(), 1, []byte(`{"wakeNumber":"+49170"}`))
		if !errors.Is(err, format.ErrUpgrade) {
			t.Errorf("the error is %v", err)
		}
	})
}
