package cmdtree

import (
	"testing"

	"github.com/spf13/cobra"
)

func TestLeadingZerosDoNotChangeANumber(t *testing.T) {
	cmd := &cobra.Command{Use: "backup"}
	keep := cmd.Flags().Int("keep", 0, "")
	name := cmd.Flags().String("name", "", "")
	line, err := splitLine(cmd, []string{"--keep", "010", "--name", "007"})
	if err == nil {
		err = cmd.ParseFlags(line.standardForm(cmd))
	}
	if err != nil || *keep != 10 || *name != "007" {
		t.Errorf("--keep is %d and --name is %q, with the error %v", *keep, *name, err)
	}
}
