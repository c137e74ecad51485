package participation

import (
	"testing"

	"dormouse/internal/domain/participant"
)

func TestDeviceThatLeavesDuringItsWatchKeepsOnlyASuccess(t *testing.T) {
	for state, want := range map[participant.State]participant.State{participant.Succeeded: participant.Succeeded, participant.Silent: participant.Removed} {
		p := Part{phase: watching}
		p.Progress = participant.Progress{State: state, Flags: participant.Watched}
		if p.Leave(participant.Deleted); p.Progress.State != want || p.Progress.Has(participant.Watched) || !p.Ended() {
			t.Errorf("one that was %s ends as %+v, want %s", state, p.Progress, want)
		}
	}
}
