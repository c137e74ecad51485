// Package datamodel tests measurements, events and alarms against a plain model in memory.
//
// Random steps act on a node from outside, by CoAP and HTTP, and on the model. After each step
// the lists, pages, counts, series and tables of every tenant must agree with the model. The
// model follows docs/data.md, docs/device-types.md and docs/devices.md, and shares no code with
// the node. Where the docs leave a choice, it accepts each outcome and goes on with the one it sees.
//
// A failure is shrunk and printed as a scenario. These variables change a run:
//
//	MODEL_TIME=10m      try new seeds for so long
//	MODEL_SEED=n        repeat one seed
//	MODEL_PROGRAM=path  test that program instead of a node in this process
package datamodel

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"testing"
	"time"

	"dormouse/internal/testkit/suite"
)

var allActions = []action{
	{6, (*world).sendOneSensor},
	{3, (*world).postMeasurement},
	{1, (*world).postMeasurements},
	{3, (*world).postEvent},
	{1, (*world).changeEvent},
	{2, (*world).deleteRecord},
	{2, (*world).deleteRecords},
	{1, (*world).restart},
	{3, (*world).sendThermometers},
	{7, (*world).sendSensors},
	{4, (*world).sendAlarms},
	{10, (*world).sendRuleValues},
	{6, (*world).sendAgain},
	{10, (*world).notify},
	{4, (*world).changeMapping},
	{5, (*world).postAlarm},
	{4, (*world).changeAlarm},
	{2, (*world).changeAlarms},
	{4, (*world).changeRetention},
	{1, (*world).askDaysInTokyo},
	{5, (*world).moveDevice},
	{2, (*world).deleteObject},
	{4, (*world).cleanUp},
	{1, (*world).recreateTenant},
	{2, (*world).pack},
	{2, (*world).crash},
}

// backlogActions matter most where a device has much data.
var backlogActions = []action{
	{6, (*world).sendBacklog},
	{8, (*world).pack},
	{8, (*world).moveDevice},
	{10, (*world).crash},
}

// stepsOf returns the scenario of a seed. Every fourth begins with a backlog, and is shorter
// because its lists are long.
func stepsOf(seed uint64) []step {
	if seed%4 == 0 {
		first := step{do: (*world).sendBacklog, seed: seed}
		return append([]step{first}, newSteps(seed, 30, slices.Concat(allActions, backlogActions))...)
	}
	return newSteps(seed, 120, allActions)
}

func testSeed(t *testing.T, seed uint64) {
	program := os.Getenv("MODEL_PROGRAM")
	err := run(program, stepsOf(seed))
	if f := (*failure)(nil); errors.As(err, &f) {
		err = shrink(program, f, time.Minute)
	}
	if err != nil {
		t.Fatalf("MODEL_SEED=%d make model repeats this: %v", seed, err)
	}
}

func TestModel(t *testing.T) {
	suite.Integration(t)
	if text := os.Getenv("MODEL_SEED"); text != "" {
		seed, err := strconv.ParseUint(text, 10, 64)
		if err != nil {
			t.Fatal(err)
		}
		testSeed(t, seed)
		return
	}
	if text := os.Getenv("MODEL_TIME"); text != "" {
		length, err := time.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		count := 0
		for start := time.Now(); time.Since(start) < length; count++ {
			testSeed(t, uint64(rand.Uint32()))
		}
		t.Logf("%d seeds agree with the model", count)
		return
	}
	seeds := []uint64{1, 2, 3, 4}
	if testing.Short() {
		seeds = seeds[:1]
	}
	for _, seed := range seeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			testSeed(t, seed)
		})
	}
}
