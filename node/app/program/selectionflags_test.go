package program

import (
	"io"
	"slices"
	"strings"
	"testing"

	"dormouse/internal/util/cmdtree"
)

// withoutSelection says why commands about devices lack --device, --group or --filter. A command's name covers all of its
// subcommands.
var withoutSelection = map[string][]string{
	"It manages definitions, not devices or their data.": {
		"apply", "diff", "export", "certificates", "server-certificates", "types", "profiles", "post-operations", "retention", "rules",
		"decoders add", "decoders list", "decoders remove", "decoders script", "decoders show", "decoders try",
		"groups add", "groups list", "groups move", "groups remove", "groups rename",
		"firmware add", "firmware list", "firmware remove", "software add", "software list", "software remove", "software show",
		"waking pause", "waking remove", "waking resume", "waking set", "waking show",
	},
	"It concerns jobs or their records, whose devices were selected when they were created.": {
		"bulk cancel", "bulk devices", "bulk list", "bulk retry", "bulk show", "operations show", "erasures",
		"campaigns devices", "campaigns list", "campaigns next", "campaigns pause", "campaigns remove", "campaigns resume",
		"campaigns retry", "campaigns set", "campaigns show", "campaigns start", "campaigns stop",
		"schedules list", "schedules pause", "schedules remove", "schedules resume", "schedules run", "schedules runs", "schedules show",
		"reports list", "reports pause", "reports remove", "reports resume", "reports send", "reports show",
	},
	"Its arguments name one device, or a pair of devices.": {
		"compare", "test-device", "credentials add", "credentials remove", "waking number",
		"devices add", "devices change", "devices desired", "devices replace", "devices show", "devices timeline", "devices undo-replace",
	},
	"It concerns one device; bulk and campaigns do the same for many.": {
		"firmware cancel", "firmware history", "firmware status", "firmware update",
		"software cancel", "software history", "software status", "software uninstall", "software update",
	},
	"A file or a backup names the devices.":                                       {"devices import", "devices remove-all", "devices recover", "measurements import"},
	"It lists keys, including those of endpoint names that have no device yet.":   {"credentials list"},
	"It works through the payloads of one decoder, which the mappings select.":    {"decoders dead", "decoders redecode", "decoders retry"},
	"It summarizes the whole tenant; devices find lists a part of it.":            {"overview"},
	"Its flag --filter is a condition on messages, so the selection is --select.": {"subscriptions", "tail"},
}

// deviceCommands collects the flags of the commands and subcommands that the help lists under the topics about devices.
type deviceCommands struct {
	cmdtree.Markdown
	isAboutDevices bool
	current        string
	flags          map[string][]string
}

func (c *deviceCommands) Heading(level int, title string) {
	if level == 1 {
		c.isAboutDevices = strings.Contains(strings.ToLower(title), "devices")
	} else if c.isAboutDevices {
		command, _, _ := strings.Cut(title, " ")
		delete(c.flags, command) // only its subcommands can be run
		c.current = title
		c.flags[title] = nil
	}
}

func (c *deviceCommands) List(flags []cmdtree.Entry) {
	for _, f := range flags {
		if c.isAboutDevices {
			c.flags[c.current] = append(c.flags[c.current], flagName(f))
		}
	}
}

func TestCommandsAboutDevicesTakeASelection(t *testing.T) {
	t.Parallel()
	commands := deviceCommands{Markdown: cmdtree.Markdown{Out: io.Discard}, flags: map[string][]string{}}
	cmdtree.WriteReference(&commands)
	isUsed := map[string]bool{}
	for _, names := range withoutSelection {
		for _, name := range names {
			isUsed[name] = false
		}
	}
	for name, flags := range commands.flags {
		command, _, _ := strings.Cut(name, " ")
		hasReason := false
		for _, listed := range []string{name, command} {
			if _, found := isUsed[listed]; found {
				isUsed[listed], hasReason = true, true
			}
		}
		for _, flag := range []string{"--device", "--group", "--filter"} {
			if !hasReason && !slices.Contains(flags, flag) {
				t.Errorf("dormouse %s lacks %s: declare its flags with cli.selection, or give the reason in withoutSelection", name, flag)
			}
		}
	}
	for name, used := range isUsed {
		if !used {
			t.Errorf("withoutSelection lists %q, which is not a command about devices", name)
		}
	}
}
