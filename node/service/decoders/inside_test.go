package decoders

import (
	"errors"
	"strings"
	"testing"
	"time"

	"dormouse/node/api"
	"dormouse/node/service/decoders/script"
)

func TestScriptsAreSavedAndTried(t *testing.T) {
	workers := script.NewPool(script.Options{CPU: time.Minute})
	defer workers.Close()
	const (
		returnsText = `function decodeUplink() { return {data: {d: "1.5 m"}} }`
		measured    = `{"fields":{"d":{"measurement":{"type":"a","series":"b"}}}}`
	)
	s := &Service{shared: &shared{workers: workers}}
	for _, c := range []struct{ script, output string }{
		{`function Decoder() { return {d: 1.5} }`, `{}`},
		{returnsText, `{"fields":{"d":{"unit":"m"}}}`},
		{returnsText, measured},
		{`function decodeUplink(input) { return {data: {d: input.variables.d ?? 1.5}} }`, `{}`},
		{`function decodeUplink() { return {data: {d: 1.5}} }`, measured},
	} {
		change := api.DecoderChange{Script: &c.script, Output: []byte(c.output)}
		notSaved := s.applyInside(t.Context(), new(record), &change)
		tried, notTried := s.TryDecoder(t.Context(), "management", "", api.TryValue{Value: "00", Script: change.Script, Output: &change.Output})
		err := errors.Join(notSaved, notTried)
		if err != nil || !strings.Contains(string(tried.Answer), `"value":1.5`) {
			t.Errorf("%s with %s: %s, %v", c.script, c.output, tried.Answer, err)
		}
	}
}
