package app_test

import (
	"bytes"
	"errors"
	"net/http"
	"slices"
	"strings"
	"testing"

	"dormouse/codec/format"
	"dormouse/codec/wire"
	"dormouse/internal/domain/search"
	"dormouse/internal/testkit/suite"
	"dormouse/node/api"
	"dormouse/node/app"
	"dormouse/node/app/apptest"
	"dormouse/node/cli"
	"dormouse/node/service/schedules"
	"dormouse/node/service/selections"
)

func (w *selectionWorld) expectAdviceToFinalize(line string) {
	w.t.Helper()
	output, status := w.try(w.api, line)
	if status == cli.Done || !strings.Contains(output, "finalize") {
		w.t.Errorf("dormouse %s: status %d: %s", line, status, output)
	}
}

// awaitBindings waits until the node has by itself bound the selections that name the group Harbour or the device pump-1.
func (w *selectionWorld) awaitBindings() {
	check(w.t, apptest.Eventually(func() error {
		items, err := w.site.Selections().Items(w.t.Context(), w.tenant, selections.AnyUse)
		for _, it := range items {
			for _, s := range it.Selections {
				lacksGroup := strings.Contains(s.Text, "group:Harbour") && s.Groups["Harbour"] == nil
				lacksDevice := s.Text == w.tenant+"pump-1" && s.Mode == search.Act && s.Devices == nil
				if lacksGroup || lacksDevice {
					err = errors.Join(err, errors.New(it.Title()+" is not bound"))
				}
			}
		}
		return err
	}))
}

// TestSelectionsAcrossTheUpgrade stores selections at format level 8, and then finalizes the upgrade.
func TestSelectionsAcrossTheUpgrade(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	site := startSelectionSite(t, app.Options{}.FoundingAt(format.Eighth))
	uses := slices.DeleteFunc(casesOf(t, site.Selections()), func(use *useCase) bool { return use.kind == api.ConfigSubscriptions })

	w := site.newWorld(t, "usual")
	w.store(uses)
	w.expectAdviceToFinalize("groups rename Alder/Harbour Docks")
	w.expectAdviceToFinalize("groups rename Coast Harbour")
	w.expectAdviceToFinalize("groups move Alder/Harbour Coast")
	w.expectAdviceToFinalize("devices replace @pump-1 @spare")
	w.tell("groups rename Coast Shore")
	w.tell("groups move Birch Shore")
	w.tell("groups move Birch /")
	w.tell("devices replace @street @spare")
	w.tell("devices undo-replace @street")

	doubtful := site.newWorld(t, "doubtful")
	doubtful.replace()
	doubtful.addNamesake()
	for name, filter := range map[string]string{"blocked": "group:Coast", "both": "group:Harbour", "old": "endpoint:@pump-1", "extended": "@pump-1,@spare"} {
		doubtful.post(schedules.Path, `{"name":%q,"filter":%q,"command":"read /3/0/0","cron":"@yearly"}`, name, doubtful.withPrefix(filter))
	}
	doubtful.tell("groups remove Coast")
	doubtful.tell("groups add Coast")
	doubtful.await(schedules.Address("blocked"), `"state":"blocked"`)

	check(t, site.Selections().Renew(t.Context(), w.tenant, selections.AnyUse))
	for _, class := range wire.StateClasses {
		check(t, site.EachRecord(class, func(key, value []byte) {
			if bytes.Contains(value, []byte(`"selections"`)) || bytes.Contains(value, []byte(`"line"`)) {
				t.Errorf("the record %q of the class %q needs format level 9: %q", key, class, value)
			}
		}))
	}

	awaitStatus(t, site.api, http.StatusOK, http.MethodPost, "/cluster/format/finalize", "")
	w.awaitBindings()
	w.addNamesake()
	w.addLongerName()
	w.compare()

	doubtful.awaitBindings()
	doubtful.expectStatus(http.StatusConflict, http.MethodPost, schedules.RunsAddress("blocked"), "")
	const unfollowed = `the schedule old does not follow the replacement of "doubtfulpump-1" by "doubtfulspare"`
	findings := func() string {
		output, _ := w.try(site.api, "doctor")
		return strings.Join(strings.Fields(output), " ")
	}
	before := findings()
	wantText(t, before, "In tenant doubtful, "+unfollowed)
	wantText(t, before, `the schedule blocked has stopped. The group "Coast" has been removed.`)
	wantText(t, before, `the schedule both selects several groups by the name "Harbour".`)
	doubtful.replace()
	if after := findings(); strings.Contains(after, unfollowed) || strings.Count(before, "In tenant") != 3 {
		t.Errorf("before the replacement was repeated, doctor said\n%s\nand afterwards\n%s", before, after)
	}
}
