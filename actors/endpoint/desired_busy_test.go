package endpoint

import (
	"slices"
	"testing"
	"time"

	"dormouse/actors/desired"
)

func TestBusyDeviceIsReadAfterAPause(t *testing.T) {
	for _, code := range []string{"5.03", "4.29"} {
		k := keptKeeper(t, "")
		k.wait(25 * time.Hour)
		k.periods["2"], k.answers[checkRequest] = "5", code
		k.register()
		k.wait(4 * time.Second)
		k.expect(desired.Same, checkRequest)
		clear(k.answers)
		k.wait(2 * time.Second)
		k.expect(desired.Same, checkRequest, repairRequests)
	}
}

func TestBusySleeperIsReadAtItsCheckIn(t *testing.T) {
	k := keptKeeper(t, "&Q")
	k.wait(time.Hour)
	k.periods["2"], k.answers[checkRequest] = "5", "5.03"
	k.register()
	k.wait(time.Hour)
	k.expect(desired.Same, checkRequest, checkRequest, checkRequest)
	clear(k.answers)
	k.update()
	k.expect(desired.Same, checkRequest, repairRequests)
}

func TestReadsOfABusyDeviceAreBounded(t *testing.T) {
	k := keptKeeper(t, "")
	var want []string
	for _, read := range []string{checkRequest, "GET 1/0/2", "GET 1/0/3"} {
		k.answers[read], want = "5.03", append(want, read, read, read, read)
	}
	k.register()
	k.wait(900 * time.Hour)
	k.expect(desired.Unknown, want...)
}

func TestBusyResourceDoesNotHoldTheRepairOfAnother(t *testing.T) {
	k := keptKeeper(t, "&Q")
	k.periods["2"], k.answers[checkRequest], k.answers["GET 1/0/3"] = "5", "5.00", "5.03"
	for range 3 {
		k.wait(25 * time.Hour)
		k.register()
	}
	if !slices.Contains(k.log, "PUT 1/0/2") {
		t.Errorf("no repair in %q", k.log)
	}
}
