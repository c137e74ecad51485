package observework

import (
	"testing"

	"dormouse/actors/command"
	"dormouse/actors/observe"
	"dormouse/codec/lwm2m"
)

func TestValueAloneIsObservedInAFormatWithTimes(t *testing.T) {
	const none, compact, senML = lwm2m.FormatNone, lwm2m.FormatLwM2MCBOR, lwm2m.FormatSenMLCBOR
	value := &observe.Observation{Paths: []lwm2m.Path{lwm2m.NewPath(3303, 0, 5700)}, Auto: true}
	for _, c := range []struct {
		listed          []lwm2m.Format
		preferred, want lwm2m.Format
	}{
		{nil, none, senML},
		{[]lwm2m.Format{compact, senML}, none, senML},
		{[]lwm2m.Format{compact}, none, compact},
		{[]lwm2m.Format{compact, senML}, lwm2m.FormatText, lwm2m.FormatText},
	} {
		request, err := Request(value, none, &command.Device{Version: lwm2m.V1_2, Formats: c.listed, Preferred: c.preferred})
		if err != nil || request.Accept != c.want {
			t.Errorf("%+v: got %v, %v", c, request.Accept, err)
		}
	}
}
