package cmdtree

import (
	"regexp"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"dormouse/internal/util/localpath"
)

// pathPlaceholder matches the placeholders that stand for a local path. PATH is not among them, because it stands for
// the path of an LwM2M resource or of a group.
var pathPlaceholder = regexp.MustCompile(`\b(FILE|DIR|DIRECTORY|FOLDER)\b`)

// checkPaths returns a UsageError if an argument or a flag has a URL where its placeholder asks for a local path.
// The number of arguments must have been checked.
func checkPaths(cmd *cobra.Command, arguments []string) (err error) {
	if cmd.DisableFlagParsing {
		return nil
	}
	check := func(prefix, placeholder, value string) {
		if !pathPlaceholder.MatchString(placeholder) || strings.Contains(placeholder, "URL") {
			return
		}
		if strings.Contains(placeholder, "=") {
			_, value, _ = strings.Cut(value, "=")
		}
		if problem := localpath.Check(value); problem != nil {
			err = Usagef("%s%v", prefix, problem)
		}
	}
	placeholders := strings.Fields(cmd.Use)[1:]
	for i, argument := range arguments {
		check("", placeholders[min(i, len(placeholders)-1)], argument)
	}
	cmd.Flags().Visit(func(f *pflag.Flag) {
		placeholder, _ := pflag.UnquoteUsage(f)
		values := []string{f.Value.String()}
		if list, isList := f.Value.(pflag.SliceValue); isList {
			values = list.GetSlice()
		}
		for _, value := range values {
			check("--"+f.Name+": ", placeholder, value)
		}
	})
	return err
}
