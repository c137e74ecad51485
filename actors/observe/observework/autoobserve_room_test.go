package observework

import (
	"testing"
	"time"

	"dormouse/codec/coap"
	"dormouse/codec/lwm2m"
)

func TestValueTakesTheRoomOfItsInstanceAtOnce(t *testing.T) {
	now := time.Unix(1e9, 0)
	value := AutoKey{Path: lwm2m.NewPath(3303, 0, 5700)}
	var h AutoHistory
	for try := 1; try <= quickTries+1; try++ {
		h.Add(Refusal{AutoKey: value, Reason: Failed, Code: coap.InternalServerError, Held: 2, At: now}, time.Minute)
		h.RoomFreed(lwm2m.NewPath(3303, 0))
		if waits := h.NotBefore(value).After(now); waits != (try > quickTries) {
			t.Errorf("after %d failures, the request waits: %v", try, waits)
		}
	}
}
