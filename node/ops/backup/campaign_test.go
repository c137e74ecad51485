package backup

import (
	"errors"
	"strings"
	"testing"

	"dormouse/codec/wire"
	"dormouse/internal/util/msgcode"
	"dormouse/node/api"
	"dormouse/node/service/campaigns"
)

// runningCampaign is a campaign that restarts devices, in the record format of release 0.4.0.
const runningCampaign = "\x02\x00" + `{"id":7,"created":"2026-11-01T12:00:00Z","selection":{"filter":"fw:<2"},` +
	`"start":"2026-11-01T12:00:00Z","ramp":1,"prototype":{"c8y_Restart":{}},"selected":true,"shards":[0],` +
	`"campaign":{"plan":{"name":"n","operationPrototype":{"c8y_Restart":{}},"targets":{"filter":"fw:<2"},"waves":[{"percent":100}],` +
	`"limits":{"startsPerMinute":60,"running":500}},` +
	`"state":"RUNNING","revision":1,"started":"2026-11-01T12:00:00Z","selected":true,"opened":["2026-11-01T12:00:00Z"]}}` + "\n"

func TestRestoredCampaignIsGuardedAgainstARepeat(t *testing.T) {
	p := newPair(t)
	key := wire.BulkKey(wire.BulkJob, "", 7)
	p.put(0, wire.ClassBulk, key, []byte(runningCampaign))

	get, _ := p.restored(t, RestoreOptions{})
	c := must(campaigns.ParseJob(get(0, wire.ClassBulk, key))).Campaign
	if err := c.CheckResume(); !errors.Is(err, api.ErrConflict) {
		t.Fatalf("the campaign is %s, and resuming it gives %v", c.State, err)
	}
	if c.Pause.Code != string(msgcode.MayRepeat) || !strings.HasSuffix(c.Pause.Reason, msgcode.MayRepeat.Text()) {
		t.Errorf("the pause is stored as %+v", c.Pause)
	}
	changed := c.PauseForRestore(c.Pause.Time, false)
	if changed {
		t.Errorf("a second restore changes the pause to %+v", c.Pause)
	}
}
