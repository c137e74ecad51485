package lifecycletest

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"dormouse/actors/connector"
	"dormouse/actors/dropped"
	"dormouse/actors/operations"
	"dormouse/codec/platform"
	"dormouse/internal/domain/records"
)

// ending lists the life cycles in which a device leaves its campaigns.
var ending = []records.LifeCycle{records.Delete, records.Takeover, records.Move, records.Replace}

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
	// The old cluster may have carried out an unfinished import or call after the backup, so both end.
	expect("jobs of connector devices", records.Restore, split(isWaitingJob, isDropped, allOf(keepsOldOnes, addsSome))),
	expect("files and results of connector jobs", records.Restore, split(having("-pending"), isDropped, isKept)),
	expect("requests to wake devices", records.Restore, loses(homeTenant), isDropped),
	expect("outcomes of waking", records.Restore, losesNone, loses(string(platform.WakeRequested)), gains(string(platform.WakeUnknown))),
	expect("parts in campaigns", records.Replace, split(isOfSuccessor, addsSome, isDropped)), // it claims the profile
	expectInEach("bulk operations and campaigns", ending, losesNone),
	expectInEach("participants of campaigns", ending, isRewritten),
	expectInEach("participants by state", ending, changesSome),
	expectInEach("totals of campaigns", ending, isRewritten),
	// The campaigns count and delete these reports at once.
	expectInEach("reports to campaigns", []records.LifeCycle{records.Delete, records.Move}, isDropped, inParticipants(areTakenOut)),
	expect("reports to campaigns", records.Takeover, isDropped, inParticipants(split(ofDevice("unenrolled", "follower"), isKept, areTakenOut))),
	expect("notes of dropped work", records.Delete, keepsOldOnes, gains(string(dropped.Deleted))),
	expect("notes of dropped work", records.Takeover, keepsOldOnes, gains(string(dropped.NameTaken))),
	expect("notes of dropped work", records.Move, keepsOldOnes, gains(string(dropped.Moved))),
}

func isWaitingJob(_ change, r record) bool {
	job, err := connector.ParseJob([]byte(r.stored))
	return err == nil && job.State == connector.Waiting
}

func isOfSuccessor(c change, r record) bool {
	return !slices.ContainsFunc(c.Subject.Devices, func(d device) bool { return strings.HasPrefix(r.key, d.key()) })
}

// inParticipants applies an assertion to the records that campaigns have of the life cycle's devices.
func inParticipants(assert assertion) assertion {
	return inRow("participants of campaigns", split(func(c change, r record) bool { return c.isConcerned(r) }, assert, mayChange))
}

var areTakenOut = each("being taken out", func(r record) bool { return strings.Contains(r.value, "deleted") || strings.Contains(r.value, "moved") })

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
