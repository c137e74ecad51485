package configfiles_test

import (
	"fmt"
	"strings"
	"testing"

	"dormouse/codec/platform"
	"dormouse/internal/testkit/suite"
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
	audit := fmt.Sprint(u.call("GET", "/audit/auditRecords?pageSize=200", ""))
	if !strings.Contains(audit, "devices.deletedByCascade") || !strings.Contains(audit, "count:3") {
		t.Errorf("the audit log is %s", audit)
	}

	u.run(0, "devices import DIR/north.csv", "3 created")
	suspended := u.find("state:suspended")
	if len(suspended) != 2 || len(u.find("new state:suspended")) != 0 {
		t.Errorf("the suspended devices are %v", suspended)
	}
}
