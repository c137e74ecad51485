package cli

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/internal/util/cmdtree"
	"dormouse/node/service/wakeup"
)

// wakeFlagHelp is the help text of every --wake flag.
const wakeFlagHelp = "if a device is asleep, call the tenant's webhook to wake it; see dormouse waking"

// wakingCommand holds the flags of `dormouse waking`.
type wakingCommand struct {
	*invocation
	change      wakeup.Change
	edits       flagEdits
	headers     []string
	secretFiles []string
	caFile      string
}

func init() { register(declareWaking) }

func declareWaking(inv *invocation) command {
	c := &wakingCommand{invocation: inv}
	pause := func(paused bool) func() error {
		return func() error { return c.request(http.MethodPut, wakeup.Change{Paused: &paused}) }
	}
	return command{
		Use: "waking", Short: "set the webhook that wakes sleeping devices, for example by SMS", Topic: cmdtree.Operations,
		Long: "The server calls the webhook only for a command that is sent with --wake, and only if the device is asleep and has a number.",
		Verbs: []command{
			{Use: "show", Short: "show the webhook, its limits and today's number of calls", Run: func() error { return c.request(http.MethodGet, nil) }},
			{Use: "set", Short: "create the webhook, or change the fields for which you give a flag", Run: c.set, Flags: c.setFlags,
				Long: `The URL's path and query, the headers and the body may have placeholders in double braces:
secret.NAME, ` + strings.Join(waking.Fields(), ", ") + `.

  dormouse waking set --url https://sms.example.com/messages --body '{"to":"{{number}}","hex":"{{trigger.hex}}"}' \
    --header 'Authorization: Bearer {{secret.token}}' --secret token=token.txt`},
			{Use: "number DEVICE NUMBER", Short: "set the number that is called to wake a device; none removes it", Run: c.setNumber},
			{Use: "pause", Short: "stop calling the webhook", Run: pause(true)},
			{Use: "resume", Short: "call the webhook again for new commands", Run: pause(false)},
			{Use: "remove", Short: "remove the webhook with its secrets", Run: c.remove},
		},
	}
}

func (c *wakingCommand) setFlags(f *flagSet) {
	optionalText := func(text string) (*string, error) { return &text, nil }
	declareField(f, &c.edits, "url", &c.change.URL, optionalText, "the provider's `URL`")
	declareField(f, &c.edits, "method", &c.change.Method, optionalText, "the HTTP `METHOD`: POST (default), PUT or GET")
	declareField(f, &c.edits, "content-type", &c.change.ContentType, optionalText, "the `TYPE` of the body (default application/json)")
	declareField(f, &c.edits, "per-device", &c.change.PerDevice, asOptionalCount, "allow `N` calls for each device and day (default 3)")
	declareField(f, &c.edits, "per-day", &c.change.PerDay, asOptionalCount, "allow `N` calls for the tenant each day (default 100)")
	removable := func(name string, field **string, help string) {
		f.Func(name, help+"; none removes it", setOnce(func(text string) error {
			*field = new(unlessNone(text))
			return nil
		}))
	}
	removable("body", &c.change.Body, "the `TEMPLATE` of the body")
	removable("success", &c.change.Success, "a regular `EXPRESSION` that the body of a successful response matches")
	removable("sender", &c.change.Sender, "the `NUMBER` from which the provider sends the SMS, which bootstrap writes to the devices")
	removable("token-url", &c.change.TokenURL, "the `URL` at which to get an OAuth 2.0 access token, with --client-id and --secret client_secret=FILE")
	removable("client-id", &c.change.ClientID, "the OAuth 2.0 client `ID`")
	removable("scope", &c.change.Scope, "the `SCOPES` of the access token, separated by spaces")
	removable("audience", &c.change.Audience, "the `AUDIENCE` of the access token")
	f.StringArrayVar(&c.headers, "header", nil, "send this `HEADER`, as 'Name: value'; may be repeated, and replaces all stored headers; none removes them")
	f.StringArrayVar(&c.secretFiles, "secret", nil, "read a secret from a file, as `NAME=FILE`, or from standard input if FILE is a dash (-); may be repeated")
	f.StringVar(&c.caFile, "provider-ca", "", "trust the CA certificates in this `FILE` instead of the system's; none removes them")
	f.BoolFunc("allow-unencrypted", "allow secrets to be sent to an http:// URL", func(text string) error {
		c.change.AllowUnencrypted = new(text == "true")
		return nil
	})
}

func unlessNone(text string) string {
	if text == "none" {
		return ""
	}
	return text
}

func (c *wakingCommand) set() (err error) {
	c.edits.apply()
	if c.change.TokenURL != nil && *c.change.TokenURL == "" { // the other fields of OAuth are invalid without it
		for _, field := range []**string{&c.change.ClientID, &c.change.Scope, &c.change.Audience} {
			*field = cmp.Or(*field, new(""))
		}
	}
	if c.headers != nil {
		c.change.Headers, err = waking.ParseHeaders(unlessNone(strings.Join(c.headers, "\n")))
	}
	if err != nil {
		return wrong("--header: %v", err)
	}
	if err := errors.Join(c.readCA(), c.readSecrets()); err != nil {
		return err
	}
	if string(platform.Encode(c.change)) == "{}" {
		return wrong("specify at least one field to change")
	}
	return c.request(http.MethodPut, c.change)
}

func (c *wakingCommand) readCA() (err error) {
	switch c.caFile {
	case "":
	case "none":
		c.change.CA = new("")
	default:
		c.change.CA = new("")
		*c.change.CA, err = c.readPEMFile(c.caFile)
	}
	return err
}

func (c *wakingCommand) readSecrets() error {
	c.change.Secrets = map[string]string{}
	for _, text := range c.secretFiles {
		name, file, found := strings.Cut(text, "=")
		if !found {
			return wrong("--secret must have the form NAME=FILE, because a secret cannot be passed as an argument")
		}
		secret, err := c.readSecretFile(file, "Secret "+shown(name)+": ")
		if err != nil {
			return err
		}
		c.change.Secrets[name] = strings.TrimSpace(string(secret))
	}
	return nil
}

// request sends a request for the webhook, and prints the response.
func (c *wakingCommand) request(method string, body any) error {
	var s wakeup.Settings
	if err := c.ask(method, wakeup.Path, body, &s); err != nil {
		return err
	}
	if c.json {
		return json.NewEncoder(c.Out).Encode(s)
	}
	if s.State == wakeup.Off {
		return c.say("The tenant has no webhook for waking. To add one, run: %s", c.hint("waking set"))
	}
	c.printWarnings(s.Warnings)
	out := columns{out: c.Out} // flush reports the errors of all rows
	_ = out.row("state:", s.State)
	if s.PauseReason != "" {
		_ = out.row("reason:", printable(s.PauseReason))
	}
	_ = out.row("request:", printable(s.Method+" "+s.URL))
	for _, name := range slices.Sorted(maps.Keys(s.Headers)) {
		_ = out.row("header:", printable(name+": "+s.Headers[name]))
	}
	if s.Body != "" {
		_ = out.row("content type:", printable(s.ContentType))
		_ = out.row("body:", printable(s.Body))
	}
	for _, fact := range [][2]string{
		{"success:", s.Success}, {"sender:", s.Sender}, {"token URL:", s.TokenURL}, {"client ID:", s.ClientID}, {"scope:", s.Scope}, {"audience:", s.Audience},
	} {
		if fact[1] != "" {
			_ = out.row(fact[0], printable(fact[1]))
		}
	}
	_ = out.row("secrets:", orNone(printable(strings.Join(s.SecretNames, ", "))))
	_ = out.row("calls today:", fmt.Sprintf("%d of %d, and at most %d for each device", s.CallsToday, s.PerDay, s.PerDevice))
	if s.FailedToday > 0 {
		_ = out.row("failed today:", fmt.Sprint(s.FailedToday))
		_ = out.row("last failure:", printable(s.LastFailure))
	}
	return out.flush()
}

func (c *wakingCommand) remove() error {
	if err := c.ask(http.MethodDelete, wakeup.Path, nil, nil); err != nil {
		return err
	}
	return c.say("The webhook was removed, so no device is woken.")
}

func (c *wakingCommand) setNumber() error {
	t, err := c.findDevice(c.arguments[0])
	if err != nil {
		return err
	}
	change := platform.Members{"wakeNumber": nil}
	number := unlessNone(c.arguments[1])
	if number != "" {
		change["wakeNumber"] = platform.Encode(number)
	}
	var stored platform.Members
	if err := c.ask(http.MethodPut, platform.RegistrationsPath+"/"+t.id.String(), change, &stored); err != nil {
		return err
	}
	if number != "" && stored["wakeNumber"] == nil {
		return errCannotWake
	}
	return c.say("The number of %s is now %s.", shown(t.endpoint), shown(c.arguments[1]))
}

var errCannotWake = errors.New("the server's release cannot wake devices; upgrade the server first")

// checkWakeFlag rejects --wake for a server that would store the request as one of the user's own fields. Other errors,
// such as a missing permission to see the webhook, do not matter here.
func (inv *invocation) checkWakeFlag(wakes bool) error {
	if wakes && statusOf(inv.ask(http.MethodGet, wakeup.Path, nil, nil)) == http.StatusNotFound {
		return errCannotWake
	}
	return nil
}

// describeWake returns a sentence about the waking of an operation's device, or "" if the operation has not asked for that.
func describeWake(op *platform.Operation) string {
	status := waking.StatusOf(op)
	if status == nil {
		return ""
	}
	return printable(status.Describe(func(t time.Time) string { return formatLocalTime(t, time.Now()) }))
}
