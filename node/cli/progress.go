package cli

import (
	"fmt"
	"strings"

	"dormouse/node/api"
	"dormouse/node/ops/health"
)

// describeProgress returns a line about the copying of replicas, and a line about the repair of each node that is
// down. It returns "" if there is nothing to report.
func (c *clusterCommand) describeProgress() string {
	var progress health.Progress
	nodes, _, err := c.nodes()
	if err == nil {
		_, err = c.get(health.ProgressPath, &progress)
	}
	if err != nil {
		return "Cannot read the progress of copying replicas: " + asSentence(err)
	}
	return strings.TrimSpace(progress.Describe() + "\n" + strings.Join(health.DescribeRepairs(nodes), "\n"))
}

// printNotes prints the notes that are not empty below a table. They go to standard error, because programs
// read the table.
func (c *clusterCommand) printNotes(notes ...string) {
	separator := "\n"
	for _, note := range notes {
		if note != "" {
			fmt.Fprintln(c.Err, separator+note)
			separator = ""
		}
	}
}

// describePlans returns a sentence for each node that holds more or fewer replicas than are planned for it.
func describePlans(layout *api.Layout) (notes []string) {
	for _, n := range layout.Nodes {
		if held := countCopies(layout, n); held != n.Replicas {
			notes = append(notes, fmt.Sprintf("Replicas on %s: %d held, %d planned.", shown(n.Name), held, n.Replicas))
		}
	}
	return notes
}

// countCopies returns the number of replicas that a node holds. A node that is not a member holds none, even
// if it has the name of a member.
func countCopies(layout *api.Layout, n api.Node) int {
	if n.State == "joining" || n.State == "foreign" {
		return 0
	}
	return health.CountHeld(layout, n.Name)
}
