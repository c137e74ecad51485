package claims

import (
	"context"
	"crypto/rand"
	"time"

	"dormouse/actors/nodeenv"
	"dormouse/codec/ids"
	"dormouse/internal/util/timing"
	"dormouse/node/core/owner"
)

// Submission identifies a posted form.
type Submission struct {
	// Key is the same for all repetitions of the submission.
	Key string `json:"key"`
	// Browser identifies the only browser that may receive the response.
	Browser string `json:"browser"`
	// Account is the user whose share of the memory the submission takes, or "" if nobody is signed in.
	Account string `json:"account,omitempty"`
	// Limit is how long the submission may run. After that, its repetitions stop waiting for it.
	Limit time.Duration `json:"limit,omitempty"`
	// Attempt is set by Begin. It tells the request that has claimed the submission from its repetitions.
	Attempt string `json:"attempt,omitempty"`
}

// Shard implements owner.Args.
func (Submission) Shard(*nodeenv.Base) ids.Shard { return ids.System }

// Earlier describes the first request of a submission that has been repeated.
type Earlier struct {
	Found    bool   `json:"found,omitempty"`
	Running  bool   `json:"running,omitempty"`
	Response []byte `json:"response,omitempty"` // nil if it is no longer kept, or belongs to another browser
}

// Effect says what a submission has done, and so what happens to its repetitions.
type Effect string

const (
	// Done means that the submission is never carried out again.
	Done Effect = "done"
	// Rejected means that a repetition gets the same response while that is kept, and is tried again afterwards.
	Rejected Effect = "rejected"
	// Interrupted means that a repetition is tried again at once.
	Interrupted Effect = "interrupted"
)

// Outcome is the result of a submission.
type Outcome struct {
	Effect   Effect `json:"effect"`
	Response []byte `json:"response,omitempty"`
}

type finishArgs struct {
	Submission
	Outcome
}

var (
	beginSubmission = owner.New("beginSubmission", owner.Again,
		func(s *Service, ctx context.Context, at owner.Here, a *Submission) (Earlier, error) {
			return s.beginAtLeader(ctx, at, a), nil
		})
	finishSubmission = owner.NewVoid("finishSubmission", owner.Again,
		func(s *Service, ctx context.Context, at owner.Here, a *finishArgs) error {
			if a.Effect != Done {
				s.setTrace(ctx, at, &a.Submission, false)
			}
			s.shared.finish(&a.Submission, a.Outcome)
			return nil
		})
)

// Claim is the right to carry out a submission. Its holder must call Finish.
type Claim struct {
	Submission
	service  *Service
	isShared bool // the leader knows the claim
}

// Begin claims a submission. If it is a repetition, the claim is nil, and Begin waits until the first request has
// finished or ctx has ended.
func (s *Service) Begin(ctx context.Context, submission Submission) (*Claim, Earlier) {
	submission.Attempt = rand.Text()
	c := &Claim{Submission: submission, service: s}
	earlier := c.await(ctx)
	if earlier.Found {
		return nil, earlier
	}
	return c, earlier
}

// Find is like Begin for a request that may not be carried out. It claims nothing.
func (s *Service) Find(ctx context.Context, submission Submission) Earlier {
	c := &Claim{Submission: submission, service: s}
	return c.await(ctx)
}

func (c *Claim) await(ctx context.Context) Earlier {
	for pause := pollInterval; ; pause = min(2*pause, 20*pollInterval) {
		earlier := c.try(ctx)
		if !earlier.Running || !timing.Sleep(ctx, pause) {
			return earlier
		}
	}
}

func (c *Claim) try(ctx context.Context) Earlier {
	s := c.service
	earlier := s.own.begin(&c.Submission)
	if earlier.Found || !s.isShared() {
		return earlier
	}
	// If the end of ctx could interrupt the call, a repetition that has waited in vain would count as new.
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaderTimeout)
	defer cancel()
	earlier, err := beginSubmission.Call(ctx, s, c.Submission)
	c.isShared = err == nil
	if err != nil {
		earlier = Earlier{Found: s.wasClaimed(&c.Submission)}
	}
	if earlier.Found && c.Attempt != "" {
		s.own.finish(&c.Submission, Outcome{Effect: Interrupted})
	}
	return earlier
}

// Finish records the outcome of the submission, for its repetitions.
func (c *Claim) Finish(ctx context.Context, o Outcome) {
	if len(o.Response) > MaxResponseBytes {
		o.Response = nil
	}
	c.service.own.finish(&c.Submission, o)
	if !c.isShared {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), leaderTimeout)
	defer cancel()
	// After an error, the leader treats the submission as done when its limit has passed.
	_ = finishSubmission.Do(ctx, c.service, finishArgs{c.Submission, o})
}
