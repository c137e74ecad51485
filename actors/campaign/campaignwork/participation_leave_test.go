package campaignwork

import (
	"testing"

	"dormouse/actors/campaign"
)

func TestDeviceThatLeavesDuringItsWatchKeepsOnlyASuccess(t *testing.T) {
	for state, want := range map[campaign.State]campaign.State{campaign.Succeeded: campaign.Succeeded, campaign.Silent: campaign.Removed} {
		p := Part{phase: watching}
		p.Progress = campaign.Progress{State: state, Flags: campaign.Watched}
		if p.Leave(campaign.Deleted); p.Progress.State != want || p.Progress.Has(campaign.Watched) || !p.Ended() {
			t.Errorf("one that was %s ends as %+v, want %s", state, p.Progress, want)
		}
	}
}
