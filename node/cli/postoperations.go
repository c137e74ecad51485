package cli

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/api"
	"dormouse/node/view"
)

func init() { register(declarePostOperations) }

func declarePostOperations(inv *invocation) command {
	set := func() error {
		text, err := inv.operationText(inv.arguments)
		if err != nil {
			return err
		}
		inv.warnOfHazards(text, view.Interrupts, "The commands will be saved for all devices")
		return inv.setPostOperations(text)
	}
	return command{
		Use: "post-operations", Short: "set the commands that run after each registration", Topic: cmdtree.Operations,
		Long: "Post-operations are device commands that the server sends to every device of the tenant. They are sent as one operation " +
			"each time a device registers, but not after a registration update.",
		Verbs: []command{
			{Use: "show", Short: "print the commands that are sent after each registration", Run: inv.showPostOperations},
			{Use: "set COMMAND...", Short: "replace the commands that are sent after each registration", Run: set, Flags: inv.yesFlag,
				Long: "Each argument is one device command, such as 'write /1/0/3 60'. If you pass a dash (-), the commands are read " +
					"from standard input, one per line."},
			{Use: "clear", Short: "remove all commands, so that nothing is sent after a " +
				"registration", Run: func() error { return inv.setPostOperations("") }},
		},
	}
}

func (inv *invocation) showPostOperations() error {
	stored := api.CommandText{Text: new("")}
	if err := inv.ask(http.MethodGet, platform.PostOperationsPath, nil, &stored); err != nil {
		return err
	}
	return inv.printResult(stored, func() error {
		if *stored.Text == "" {
			return inv.say("No commands are configured to run after a registration.")
		}
		_, err := inv.Out.Write([]byte(strings.TrimRight(*stored.Text, "\r\n") + "\n"))
		return err
	})
}

func (inv *invocation) setPostOperations(text string) error {
	if err := inv.ask(http.MethodPut, platform.PostOperationsPath, api.CommandText{Text: &text}, nil); err != nil {
		return err
	}
	if text == "" {
		return inv.say("The commands were removed, and no longer run after a registration.")
	}
	return inv.say("The commands will run after each full registration from now on. Devices that are already registered receive them " +
		"when they register again.")
}
