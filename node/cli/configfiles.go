package cli

import (
	"context"
	"errors"
	"io"
	"net/http"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/cli/configfiles"
	"dormouse/node/client"
)

func init() {
	register(declareExport)
	registerOffline(declareDiff) // it opens the API itself, so that a failure to do so gets the right status
	register(declareApply)
}

const configurationContents = "The configuration consists of the tenant's device types with their mappings, decoders, alarm rules, " +
	"profiles, groups, subscriptions, reports, schedules, retention rules, device defaults, post-operations and the webhook for waking. " +
	"It does not include devices, users or data. See docs/configuration-files.md for details."

// These are the exit statuses of `dormouse diff`, which follow those of diff(1).
const (
	diffFound  = 1
	diffFailed = 2
)

// configurationCommand holds the flags of `dormouse export`, `dormouse diff` and `dormouse apply`.
type configurationCommand struct {
	*invocation
	overwrite, prune, allowLoss bool
}

func declareExport(inv *invocation) command {
	c := &configurationCommand{invocation: inv}
	return command{
		Use: "export DIR", Short: "write a tenant's configuration to a folder of files", Topic: cmdtree.Devices, Run: c.export,
		Long: "Each item becomes one YAML file, in which secrets are references to environment variables. The files of an " +
			"earlier export are replaced or removed.\n\n" + configurationContents,
		Flags: func(f *flagSet) {
			f.BoolVar(&c.overwrite, "overwrite", false, "also replace and remove the files of items that no export has written")
		},
	}
}

func declareDiff(inv *invocation) command {
	c := &configurationCommand{invocation: inv}
	return command{
		Use: "diff DIR", Short: "show what applying a configuration would change", Topic: cmdtree.Devices, Run: c.diff,
		Long: "The exit status is 0 if there is no difference, 1 if there is a difference, and 2 after an error.\n\n" + configurationContents,
		Flags: inv.withTenantFlags(func(f *flagSet) {
			f.BoolVar(&c.prune, "prune", false, "also show the items that dormouse apply --prune would remove")
		}),
	}
}

func declareApply(inv *invocation) command {
	c := &configurationCommand{invocation: inv}
	return command{
		Use: "apply DIR", Short: "make a tenant's configuration match a folder of files", Topic: cmdtree.Devices, Run: c.apply,
		Long: "All files are checked before anything is changed, and items that already match their files are left alone. " +
			"If the command is interrupted, run it again.\n\n" + configurationContents,
		Flags: func(f *flagSet) {
			f.BoolVar(&c.prune, "prune", false, "remove the items that have no file, unless they are in use")
			f.BoolVar(&c.allowLoss, "allow-data-loss", false, "allow changes that shorten retention or discard unsent changes")
		},
	}
}

func (c *configurationCommand) options() configfiles.Options {
	patient, _ := client.New(client.Config{URL: c.api.base, Transport: throttledTransport{c.api}}) // newAPI has checked the URL
	return configfiles.Options{
		Dir: c.arguments[0], Client: patient, Explain: c.api.explain, Getenv: c.Getenv,
		Note: func(sentence string) { _ = c.say("%s", sentence) },
	}
}

// printProblems prints the problems of a folder and returns their summary. It returns other errors unchanged.
func (c *configurationCommand) printProblems(err error) error {
	problems, found := errors.AsType[configfiles.Problems](err)
	if !found {
		return err
	}
	_ = c.say("%s", problems.Error())
	return errors.New("found " + human.Count(int64(len(problems)), "problem") + "; nothing was changed")
}

func (c *configurationCommand) export() error {
	items, err := configfiles.Export(context.Background(), c.options(), c.overwrite)
	if err != nil {
		return c.printProblems(err)
	}
	return c.say("Exported %s to %s.", human.Count(int64(items), "item"), c.arguments[0])
}

func (c *configurationCommand) diff() error {
	var plan *configfiles.Plan
	err := c.openAPI()
	if err == nil {
		plan, err = configfiles.NewPlan(context.Background(), c.options(), c.prune)
	}
	if err == nil {
		_, err = io.WriteString(c.Out, plan.Diff())
	}
	if err != nil {
		_ = c.say("dormouse diff: %s", c.printProblems(err).Error())
		return ending(diffFailed)
	}
	created, changed, removed := plan.Count()
	_ = c.say("%d to create, %d to change, %d to remove, %d unchanged.", created, changed, removed, plan.Unchanged)
	if created+changed+removed > 0 {
		return ending(diffFound)
	}
	return nil
}

func (c *configurationCommand) apply() error {
	plan, err := configfiles.NewPlan(context.Background(), c.options(), c.prune)
	if err == nil {
		err = plan.Apply(c.Out, c.allowLoss)
	}
	if err != nil {
		return c.printProblems(err)
	}
	created, changed, removed := plan.Count()
	return c.say("%d created, %d changed, %d removed, %d unchanged.", created, changed, removed, plan.Unchanged)
}

// throttledTransport repeats a request that exceeds the tenant's quota of requests per second. The node has not
// carried out such a request.
type throttledTransport struct{ next http.RoundTripper }

const maxThrottledTries = 30

// RoundTrip implements http.RoundTripper.
func (t throttledTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	for try := 1; ; try++ {
		response, err := t.next.RoundTrip(request)
		isThrottled := err == nil && response.StatusCode == http.StatusTooManyRequests && response.Header.Get("Retry-After") == "1"
		if !isThrottled || try == maxThrottledTries {
			return response, err
		}
		response.Body.Close()
		time.Sleep(time.Second)
		request = request.Clone(request.Context())
		if request.GetBody != nil {
			if request.Body, err = request.GetBody(); err != nil {
				return nil, err
			}
		}
	}
}
