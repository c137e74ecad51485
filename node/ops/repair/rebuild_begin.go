package repair

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"dormouse/internal/util/timing"
	"dormouse/persistence/store"
)

const askToRebuildEvery = time.Second

// Begin asks for the permission to rebuild a stopped node until it is given or finally denied. The argument cause is
// the damage that has stopped the node. If the rebuild may begin, its first phase is recorded and the error is nil.
// The result isDecided is false if ctx has ended first.
func (d RebuildDir) Begin(ctx context.Context, cause error, ask func(RebuildRequest) RebuildDecision, logger *slog.Logger) (isDecided bool, err error) {
	request := RebuildRequest{Cause: cause.Error()}
	if damage, isDescribed := errors.AsType[*store.DamageError](cause); isDescribed {
		request.Cause = damage.What
	}
	for ctx.Err() == nil {
		decision := ask(request)
		switch {
		case decision.IsPermitted:
			logger.Error("the data is damaged, so this node is rebuilding itself from the other nodes", "damage", request.Cause)
			return true, d.Enter(RebuildMoving)
		case decision.IsFinal:
			return true, fmt.Errorf("%w. The node does not rebuild itself, because %s", cause, decision.Obstacle)
		case decision.Obstacle != request.Obstacle:
			logger.Error("the data is damaged, and this node waits until it may rebuild itself", "damage", request.Cause, "reason", decision.Obstacle)
		}
		request.Obstacle = decision.Obstacle
		timing.Sleep(ctx, askToRebuildEvery)
	}
	return false, nil
}
