package claims

import (
	"bytes"
	"context"
	"crypto/sha256"
	"slices"

	"dormouse/codec/wire"
	"dormouse/node/core/owner"
	"dormouse/node/core/system"
)

// The system group stores a trace of the newest submissions of signed-in users, so that these are recognized after a
// restart or a change of leader (docs/formats/calls.md). The users are spread over 256 records of limited size, which
// therefore need no clean-up.

const (
	tracesPrefix  = "forms "
	tracesVersion = 1
	maxTraces     = 128 // in one record

	// A trace consists of a hash of the submission's key and a hash of the attempt.
	keyHashBytes, traceBytes = 12, 16
)

func tracesKey(account string) []byte {
	sum := sha256.Sum256([]byte(account))
	return append([]byte(tracesPrefix), sum[0])
}

func (s *Submission) trace() []byte {
	key := sha256.Sum256([]byte(s.Key))
	attempt := sha256.Sum256([]byte(s.Attempt))
	return slices.Concat(key[:keyHashBytes], attempt[:traceBytes-keyHashBytes])
}

// parseTraces returns the traces of a record, oldest first. A damaged record has none.
func parseTraces(record []byte) [][]byte {
	if len(record)%traceBytes != 1 || record[0] != tracesVersion {
		return nil
	}
	return slices.Collect(slices.Chunk(record[1:], traceBytes))
}

// withTrace returns a record to which a trace has been added, or from which it has been removed.
func withTrace(record, trace []byte, isWanted bool) []byte {
	traces := slices.DeleteFunc(parseTraces(record), func(t []byte) bool { return bytes.Equal(t, trace) })
	if isWanted {
		traces = append(traces, trace)
	}
	return append([]byte{tracesVersion}, bytes.Join(traces[max(len(traces)-maxTraces, 0):], nil)...)
}

// hasOtherAttempt reports whether a record has the trace of another attempt at the same submission.
func hasOtherAttempt(record, trace []byte) bool {
	return slices.ContainsFunc(parseTraces(record), func(t []byte) bool {
		return bytes.HasPrefix(t, trace[:keyHashBytes]) && !bytes.Equal(t, trace)
	})
}

// wasClaimed reports whether this node's replica has the trace of another attempt at a submission.
func (s *Service) wasClaimed(submission *Submission) bool {
	record, _, _ := s.group.Get(wire.ClassMeta, tracesKey(submission.Account)) // after an error, the memory alone decides
	return hasOtherAttempt(record, submission.trace())
}

// setTrace stores or removes the trace of an attempt. A failure must not block forms, which an operator may need to
// repair its cause, so the submission is then remembered only in memory.
func (s *Service) setTrace(ctx context.Context, at owner.Here, submission *Submission, isWanted bool) {
	if submission.Account == visitors || submission.Attempt == "" {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, leaderTimeout/2)
	defer cancel()
	key := tracesKey(submission.Account)
	_ = s.group.Turn(ctx, at, nil, func(c *system.Change) error {
		record, _, err := c.Get(wire.ClassMeta, key)
		c.Batch.Put(wire.ClassMeta, key, withTrace(record, submission.trace(), isWanted))
		return err
	})
}

// beginAtLeader is submissionTable.begin for the whole cluster.
func (s *Service) beginAtLeader(ctx context.Context, at owner.Here, submission *Submission) Earlier {
	earlier := s.shared.begin(submission)
	switch {
	case earlier.Found:
	case s.wasClaimed(submission):
		s.shared.finish(submission, Outcome{Effect: Interrupted}) // this attempt gives up its claim
		earlier.Found = true
	default:
		s.setTrace(ctx, at, submission, true)
	}
	return earlier
}
