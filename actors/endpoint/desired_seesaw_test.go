package endpoint

import (
	"testing"
	"time"

	"dormouse/actors/campaign"
	"dormouse/actors/desired"
)

// On a seesaw, a write of one period resets the other.
var seesaw = map[string]string{"2": "3", "3": "2"}

const (
	otherWriteRequests  = "PUT 1/0/3, GET 1/0/3"
	otherRepairRequests = otherWriteRequests + ", " + checkRequest
)

func TestSeesawGetsThreeWrites(t *testing.T) {
	for second, firstRepair := range map[string]string{"90": repairRequests, "7": writeRequests + ", " + otherRepairRequests} {
		k := newKeeper(t, "")
		k.resets, k.periods["3"] = seesaw, second
		k.keep(false)
		next, last := otherRepairRequests, repairRequests
		if second == "7" {
			next, last = last, next
		}
		k.expect(desired.Drifted, checkRequest, firstRepair, next)
		k.wait(900 * time.Hour)
		k.expect(desired.GivenUp, last)
	}
}

func TestRepairIsNotSameBeforeTheOtherValuesAreRead(t *testing.T) {
	k := keptKeeper(t, "")
	k.wait(25 * time.Hour)
	k.answers[checkRequest] = ""
	k.undo()
	k.expect(desired.Unknown, repairRequests)
	k.answers = nil
	k.advance(10 * time.Minute)
	k.update()
	k.expect(desired.Same, checkRequest)
}

func TestSeesawFailsItsCampaign(t *testing.T) {
	for second, writes := range map[string]string{"90": repairRequests, "7": writeRequests} {
		c := newProfileCampaign(t, true)
		c.resets, c.periods["3"] = seesaw, second
		c.run()
		c.is(campaign.Failed, campaign.Told, campaign.NotKept, "/1/0/2 should be 60, but the device reports 1.")
		c.expect(desired.Drifted, checkRequest, writes, otherRepairRequests)
	}
}
