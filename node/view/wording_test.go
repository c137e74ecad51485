package view

import (
	"testing"
	"time"

	"dormouse/internal/domain/devicetype"
	"dormouse/node/api"
	"dormouse/node/service/campaigns/rollout"
)

func TestSharedSentences(t *testing.T) {
	started := func(time.Time) string { return "at noon" }
	plan := &rollout.Plan{}
	plan.Stop.Least = 1
	plan.Stop.Percent = 2.5
	for _, c := range []struct{ got, want string }{
		{DescribeDefinitionChange(devicetype.Change{New: "Valve"}), "The object is new"},
		{
			DescribeDefinitionChange(devicetype.Change{Resource: `5700 "Value"`, Member: "type", Old: "Float", New: "Integer"}),
			`5700 "Value": type “Float” becomes “Integer”`,
		},
		{DescribeDecoderQueue(nil, nil), "No values are waiting to be decoded"},
		{DescribeDecoderQueue(new(1), new(2)), "1 value is waiting to be decoded, 2 values could not be decoded"},
		{
			DescribeRedecode(&api.Decoder{LastRedecode: &api.Redecoded{Replaced: 2, Failed: 1, Failure: "Too short."}}, started),
			"Done: 2 payloads decoded again (started at noon). 1 failed, and keeps its old results: Too short.",
		},
		{
			DescribeStopRule(plan),
			"The campaign pauses when a wave has 1 failed or silent device, plus 2.5 % of the devices that have a result. " +
				"It also pauses when all devices in a wave have failed or are silent.",
		},
	} {
		if c.got != c.want {
			t.Errorf("got  %s\nwant %s", c.got, c.want)
		}
	}
}
