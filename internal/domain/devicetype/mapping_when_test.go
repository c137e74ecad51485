package devicetype

import (
	"testing"

	"dormouse/codec/lwm2m"
	"dormouse/internal/domain/reading"
)

func TestDoubtfulStampDoesNotDateASingleValue(t *testing.T) {
	stopped := device(t, `{"0":`+temperature+`}`)
	stopped.Judge = func(lwm2m.Path, lwm2m.Stamp) reading.Verdict { return reading.Verdict{Stopped: true} }
	overtaken := device(t, `{"0":`+temperature+`}`)
	overtaken.StampsOnlyOrder = true
	for name, d := range map[string]*Device{"a clock that stands still": stopped, "the time of a timestamp resource": overtaken} {
		var out MappingResult
		Map(noon, d, nodes(t, "/40000/0/0=1@1769857200"), MappingState{}, &out)
		expect(t, name, &out, "measurement c8y_T c8y_T.T=1C device -1h0m0s")
	}
}
