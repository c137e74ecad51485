package configfilestest_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"dormouse/node/cli"
)

func TestSchedules(t *testing.T) {
	t.Parallel()
	u := startNode(t)
	const file = "schedules/battery.yaml"
	u.write(file, "name: battery\ncommand: read /3/0/9\ngroup: /North\ncron: 30 2 29 2 *\nspacing: 2ms\n")
	u.run(0, "apply DIR", "battery")
	u.run(0, "diff DIR")
	if text := u.export()[file]; !strings.Contains(text, "group: /North\n") || !strings.Contains(text, "maxDelay: 1h") || strings.Contains(text, "editor") {
		t.Errorf("the exported file is\n%s", text)
	}
	u.edit(file, "spacing: 2ms\n", "")
	u.edit(file, "group: /North", "filter: meter-1 -group:Nowhere")
	u.changesNothing(func() { u.run(1, "apply DIR", "Nowhere") })
	u.edit(file, " -group:Nowhere", "")
	u.run(0, "apply DIR", "battery")
	u.run(0, "diff DIR")

	u.run(0, "users add ann operator")
	ann := u.with(cli.UserVariable, "ann")
	ann.run(0, "schedules change battery --time-zone Europe/Berlin", "02:30 +01:00")
	u.run(0, "schedules run battery", "Run 1 has started")
	u.run(0, "schedules show battery", "management/ann", "1 pending")
	u.run(0, "users disable ann")
	u.run(0, "overview", "The schedule battery starts no runs", "is disabled")
	u.run(1, "schedules run battery", "is disabled")
	u.run(0, "schedules pause battery")
	u.run(0, "schedules resume battery", "starts no runs")
	u.run(0, "schedules change battery", "Its next run")
	u.run(0, "schedules add other --group North --cron @yearly --paused read /3/0")
	u.run(0, "schedules list", "active", "paused")
	u.run(0, "schedules show other", "North")
	u.run(0, "schedules remove other")
	u.run(0, "bulk list", "Schedule battery")
	u.run(0, "bulk show 1", "Schedule battery")
	u.run(0, "groups add Spare")
	u.run(0, "schedules add spare --group Spare --cron @yearly read /3/0")
	u.run(0, "groups remove Spare", `The schedule spare names the group "Spare", so it stops`)
	u.run(0, "groups add Spare")
	u.run(1, "schedules run spare", "has been removed")
	u.run(0, "schedules remove spare")

	u.check(os.Remove(filepath.Join(u.dir, file)))
	u.run(0, "apply DIR --prune", "battery")
	u.run(1, "schedules runs battery", "does not exist")
}
