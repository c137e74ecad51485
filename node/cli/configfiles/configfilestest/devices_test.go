package configfilestest_test

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

func TestDevicesReturnAsTheyWereAfterADeletionWithTheirGroup(t *testing.T) {
	suite.Integration(t)
	t.Parallel()
	u := startNode(t)
	_, group := u.try("groups add North")
	for _, line := range []string{
		"devices add old", "devices add new", "devices add idle", "groups assign North old idle", "devices suspend idle", "devices replace old new",
	} {
		u.run(0, line)
	}
	_, exported := u.try("devices export --group North")
	u.write("north.csv", exported)

	u.call("DELETE", platform.ObjectsPath+"/"+strings.TrimSpace(group)+"?forceCascade=true", "")
	u.check(apptest.Eventually(func() error { // the entry is written in the background
		audit := fmt.Sprint(u.call("GET", "/audit/auditRecords?pageSize=200", ""))
		if !strings.Contains(audit, "devices.deletedByCascade") || !strings.Contains(audit, "attribute:count changeType:REMOVED previousValue:3") {
			return fmt.Errorf("the audit log is %.900s", audit)
		}
		return nil
	}))

	u.run(0, "devices import DIR/north.csv", "3 created")
	u.run(0, "devices show old", "suspended: true")
	u.run(0, "devices show idle", "suspended: true")
	u.run(0, "devices show new", "suspended: false")
}
