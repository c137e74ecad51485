package interop

import (
	"testing"

	"dormouse/internal/testkit/suite"
	"dormouse/node/app/apptest"
)

// The public client of the platform, as it comes from the registry, serves its users
// at a node as it does there. What they do stands in platform.js.
func TestPlatformClient(t *testing.T) {
	suite.Integration(t)
	const endpoint = "platform-client"
	n := start(t)
	device := startCoapNode(t, n, endpoint)
	registered := device.hear("registered")
	m := n.device(t, registered[1].(string)[1:], endpoint)
	t.Setenv("PLATFORM_PASSWORD", apptest.AdminPassword)
	c := startScript(t, "@c8y/client", "platform.js", n.Base, "management", "admin", m.ID.String(), endpoint)
	for _, task := range c.hear("tasks") {
		t.Run(task.(string), func(t *testing.T) {
			c := script{t, c.stdin, c.lines}
			c.tell(task.(string))
			if fault := c.hear("done")[0]; fault != nil {
				t.Error(fault)
			}
		})
	}
}
