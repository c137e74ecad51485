package configfilestest_test

import (
	"fmt"
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/service/groups"
)

// A node that dies between creating and linking the group M/NAME leaves it at the top level.
func TestApplyCompletesAHalfCreatedGroup(t *testing.T) {
	suite.Integration(t)
	for _, c := range []struct{ name, earlier, later string }{{"X", "A", "Z"}, {"Z", "A", "Z/sub"}, {"A", "A/sub", "M/A/sub"}} {
		u := startNode(t)
		add := func(path string) any { return u.call("POST", groups.TablePath, `{"path":"`+path+`"}`)["id"] }
		add(c.earlier)
		u.call("DELETE", fmt.Sprint("/inventory/managedObjects/", add("M"), "/childAssets/", add("M/"+c.name)), "")
		u.dir = t.TempDir()
		for i, path := range []string{c.earlier, "M/" + c.name, c.later} {
			u.write(fmt.Sprint("groups/", i, ".yaml"), "path: "+path)
			u.write(fmt.Sprint("rules/", i, ".yaml"), fmt.Sprint("name: r", i, "\nfilter: group:/", path, "\n", batteryRule))
		}
		u.run(0, "apply DIR --prune", "0 removed")
		u.run(0, "diff DIR --prune")
	}
}

const batteryRule = "path: /3/0/9\nlevels: [{severity: MINOR, below: 9}]"

func TestUnsetVariableHidesNoChange(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	for _, c := range []struct{ file, variable, removed string }{
		{"decoders/service.yaml", "DECODER_SERVICE_URL1", "&test=true"},
		{"subscriptions/erp.yaml", "SUBSCRIPTION_ERP_URL1", "/test"},
		{"subscriptions/erp.yaml", "SUBSCRIPTION_ERP_URL1", "?test=true"},
		{"post-operations.yaml", "POST_OPERATIONS_WRITE_33000_0_2_SECRET1", " /1/0/1 60"},
	} {
		u.resetFolder()
		u.edit("post-operations.yaml", "write /33000", "cwrite /33000")
		u.edit(c.file, c.variable+"}", c.variable+"}"+c.removed)
		u.run(0, "apply DIR")
		u.with(c.variable, "").run(0, "diff DIR")
		u.edit(c.file, c.removed, "")
		u.with(c.variable, "").run(2, "diff DIR", c.variable)
	}
	u.edit("subscriptions/erp.yaml", "${TOKEN}", "${TOKEN}\n    X-Stage: production")
	u.with("TOKEN", "").run(2, "diff DIR", "erp.yaml:10: ")
}

func TestLikelyMistakesArePointedOut(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.run(0, "apply DIR")
	u.write("groups/a.yaml", "path: north")
	u.run(2, "diff DIR", "differs only in letter case")
	u.resetFolder()
	u.edit("types/valve.xml", "<Type>String", "<Type>Strin")
	u.run(1, "diff DIR", "Strin is unknown")
	u.resetFolder()
	u.write("types/alone.xml", "")
	u.run(0, "diff DIR", "alone.xml is ignored")

	u.write("rules/a.yaml", "name: a\nfilter: group:/Docks\n"+batteryRule)
	u.run(0, "rules add DIR/rules/a.yaml")
	u.run(0, "apply DIR", "leading slash", "1 changed")
	u.run(0, "diff DIR")

	u.write("groups/new.yaml", "path: New")
	u.edit("rules/a.yaml", "Docks", "New")
	u.run(1, "diff DIR", "has no devices yet")
}

func TestUnsetVariableLosesNoSecret(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	all := u.with("A", "one").with("B", "two").with("OLD", "whsec_hush000GKYqrTwjUPD8ILPZIo2LaLaSw")
	const first = "  - write /5/0/1 coap://h/a?t=${A}\n"
	u.write("post-operations.yaml", "commands:\n"+first+"  - write /5/0/1 coap://h/a?t=${B}\n")
	u.edit("subscriptions/erp.yaml", "  headers", "  previousSecret: ${OLD}\n  headers")
	all.run(0, "apply DIR")
	all.with("SUBSCRIPTION_ERP_SECRET", "").with("OLD", "").run(0, "diff DIR")
	u.edit("post-operations.yaml", first, "")
	u.changesNothing(func() { u.run(1, "apply DIR", "erp.yaml:10: ", "post-operations.yaml:2: ") })
}

func TestCommandsThatDifferOnlyInUnsetVariables(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	for line, name := range map[string]string{
		"write /33000/0/2 ":        "POST_OPERATIONS_WRITE_33000_0_2_SECRET",
		"write /5/0/1 coap://h?t=": "POST_OPERATIONS_WRITE_5_0_1_COAP_H_T_SECRET",
	} {
		one, two := name+"1", name+"2"
		writeCommands := func(variables ...string) {
			text := "commands:\n"
			for _, variable := range variables {
				text += "  - " + line + "${" + variable + "}\n"
			}
			u.write("post-operations.yaml", text)
		}
		for _, stored := range [][]string{{one}, {one, two}} {
			writeCommands(stored...)
			u.with(one, "hush-4").with(two, "hush-5").run(0, "apply DIR")
			u.with(one, "").run(0, "diff DIR")
			writeCommands(one, two)
			u.changesNothing(func() { u.with(one, "hush-6").run(1, "apply DIR", "post-operations.yaml:3: ", two+" must be set") })
		}
		for _, variables := range [][]string{{two, one}, {one, one}, {one}, {two}, {"B", "A"}} {
			writeCommands(variables...)
			u.changesNothing(func() { u.with(one, "").run(1, "apply DIR", "post-operations.yaml:2: ", "must be set") })
		}
	}
}

func TestSubgroupBelowASecondParent(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	u.write("groups/pier.yaml", "path: East/Docks/Pier")
	u.run(0, "apply DIR", "23 created")
	u.run(0, "diff DIR --prune")
}

func TestPruningManyGroupsRemovesSubgroupsFirst(t *testing.T) {
	suite.Integration(t)
	u := startNode(t)
	for i := range 12 {
		u.call("POST", groups.TablePath, fmt.Sprintf(`{"path":"Region %d/District %d"}`, i%3, i))
	}
	u.dir = t.TempDir()
	u.write("groups/kept.yaml", "path: Kept")
	u.run(0, "apply DIR --prune", "15 removed")
	u.run(0, "diff DIR --prune")
}
