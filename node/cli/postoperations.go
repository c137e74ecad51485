package cli

import (
	"net/http"
	"strings"

	"dormouse/codec/platform"
	"dormouse/node/internal/front/cmdtree"
)

func init() { register(declarePostOperations) }

func declarePostOperations(inv *invocation) command {
	set := func() error {
		text, err := inv.operationText(inv.arguments)
		if err != nil {
			return err
		}
		inv.warnOfHazards(text, true)
		return inv.setPostOperations(text)
	}
	return command{
		Use: "post-operations", Short: "set the commands that run after each registration", Topic: cmdtree.Operations,
		Long: "They run on every device of the tenant, as one operation after each full registration.",
		Verbs: []command{
			{Use: "show", Short: "print the commands", Run: inv.showPostOperations},
			{Use: "set COMMAND...", Short: "replace the commands", Run: set, Flags: inv.yesFlag,
				Long: "Each argument is a command, such as 'write /1/0/3 60'. A dash reads them from standard input, one per line."},
			{Use: "clear", Short: "remove the commands", Run: func() error { return inv.setPostOperations("") }},
		},
	}
}

type postOperations struct {
	Text string `json:"text"`
}

func (inv *invocation) showPostOperations() error {
	var stored postOperations
	if err := inv.ask(http.MethodGet, platform.PostOperationsPath, nil, &stored); err != nil {
		return err
	}
	if stored.Text == "" {
		return inv.say("Nothing runs after a registration.")
	}
	_, err := inv.Out.Write([]byte(strings.TrimRight(stored.Text, "\r\n") + "\n"))
	return err
}

func (inv *invocation) setPostOperations(text string) error {
	if err := inv.ask(http.MethodPut, platform.PostOperationsPath, postOperations{text}, nil); err != nil {
		return err
	}
	if text == "" {
		return inv.say("Nothing runs after a registration any more.")
	}
	return inv.say("They run after each full registration from now on. A device that is registered already runs them when it registers again.")
}
