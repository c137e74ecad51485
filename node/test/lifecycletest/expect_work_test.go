package lifecycletest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/operations"
	"dormouse/internal/domain/records"
)

// leaving lists the life cycles in which a device leaves its tenant, and ending those in which it leaves its campaigns.
var (
	leaving = []records.LifeCycle{records.Delete, records.Takeover, records.Move}
	ending  = []records.LifeCycle{records.Delete, records.Takeover, records.Move, records.Replace}
)

var _ = []bool{
	// The unfinished operations fail, and a move also redacts all of them.
	expectInEach("operations", []records.LifeCycle{records.Move, records.Replace}, endsOperations),
	expect("operations", records.Restore, isRewritten),
	expect("queued operations", records.Replace, isDropped),
	expect("queued operations", records.Restore, split(isRead, isKept, isDropped)),

	expect("firmware jobs", records.Move, isDropped),
	expect("firmware jobs", records.Restore, changesSome),
	expect("parts in campaigns", records.Restore, losesNone),
	expect("bulk operations and campaigns", records.Restore, isRewritten),
	// The fixtures' imports and calls have finished, and a restore changes only unfinished ones.
	expect("jobs of connector devices", records.Restore, isKept),
	expect("files and results of connector jobs", records.Restore, isKept),
	expect("outcomes of waking", records.Restore, isKept),
	expect("parts in campaigns", records.Replace, split(isOfSuccessor, addsSome, isDropped)), // it claims the profile
	expectInEach("bulk operations and campaigns", ending, losesNone),
	expectInEach("participants of campaigns", ending, isRewritten),
	expectInEach("participants by state", ending, changesSome),
	expectInEach("totals of campaigns", ending, isRewritten),
	// A release takes out only the devices that a campaign has not enrolled yet.
	expect("bulk operations and campaigns", records.Release, losesNone),
	expect("participants of campaigns", records.Release, isKept),
	expect("participants by state", records.Release, isKept),
	expect("totals of campaigns", records.Release, isKept),
	expectInEach("reports to campaigns", leaving, allAreTakenOut),
	expectInEach("notes of dropped work", leaving, inRow("events and cleared alarms", gains("dormouse_WorkDropped"))),
}

func isOfSuccessor(c change, r record) bool {
	return !slices.ContainsFunc(c.Subject.Devices, func(d device) bool { return strings.HasPrefix(r.key, d.key()) })
}

// allAreTakenOut checks that the campaigns have heard of each device.
func allAreTakenOut(c change) error {
	participants := c.after.ofRow("participants of campaigns").where(c.isConcerned)
	isTakenOut := func(r record) bool { return strings.Contains(r.value, "deleted") || strings.Contains(r.value, "moved") }
	return each("being taken out", isTakenOut)(change{outcome: c.outcome, to: participants})
}

func isRead(c change, r record) bool {
	return c.idle.ofRow("operations").where(func(o record) bool { return o.key == r.key[8:] }).count("read /3/0/0") > 0
}

// endsOperations checks that each operation has ended, and has kept its command and its results.
func endsOperations(c change) error {
	after := c.to.byAddress()
	for _, r := range c.from {
		was, wasErr := operations.Parse([]byte(r.stored))
		is, err := operations.Parse([]byte(after[r.address].stored))
		err = cmp.Or(wasErr, err)
		if err != nil {
			return fmt.Errorf("reading the operation of %v: %w", r, err)
		}
		hasResult := is.Status == was.Status && is.Output == was.Output && is.Results == was.Results
		if is.Text != was.Text || was.Status.Ended() && !hasResult || !was.Status.Ended() && is.Status != operations.Failed {
			return fmt.Errorf("the operation %+v has become %+v", was, is)
		}
	}
	return nil
}
