package cli

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"fmt"
	"net/http"
	"net/url"
	"reflect"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/view"
)

// decodersCommand holds the flags of `dormouse decoders`.
type decodersCommand struct {
	*invocation
	secretFile, path, device string
	authorizationFile        string
	timeout                  time.Duration
	scriptFile, outputFile   string
	builtin, port, keepDays  string
	from, to                 string
	replace, noWait          bool
}

func init() { register(declareDecoders) }

func declareDecoders(inv *invocation) command {
	d := &decodersCommand{invocation: inv}
	return command{
		Use: "decoders", Short: "manage the scripts and services that decode payloads", Topic: cmdtree.Devices, Once: "script output",
		Long: `A decoder turns a packed payload from a device into data such as measurements and events. To use a decoder, name it in the
mapping of a resource; the server then passes each value of that resource to the decoder.
See docs/decoders.md for details.

  dormouse decoders try tank 00640100 --script tank.js
  dormouse decoders add tank --script tank.js --port 7 --output tank.json
  dormouse decoders add tank --replace --script fixed.js
  dormouse decoders redecode tank --from 2026-01-01
  dormouse decoders add valve https://decoder.example.com
  dormouse types set 33456 123 '{"customActions":[{"decoder":"valve"}]}'`,
		Verbs: []command{
			{Use: "list", Short: "list the decoders", Run: d.list},
			{Use: "add NAME [URL]", Short: "add a decoder, which can be a script, a built-in decoder, or an HTTP " +
				"service at a URL", Run: d.add, Flags: func(f *flagSet) {
				d.scriptFlags(f)
				f.StringVar(&d.builtin, "builtin", "", "use the built-in decoder with this `NAME`: oma-meter")
				f.StringVar(&d.keepDays, "keep-days", "", "store payloads for this number of `DAYS`, from 0 to 90, so that they can be "+
					"decoded again; the default for a new decoder is 7")
				f.StringVar(&d.secretFile, "secret-file", "", "sign requests to the service with the secret in this `FILE`; a dash (-) "+
					"reads standard input. The secret cannot be displayed later")
				inv.generateFlag(f, "secret")
				f.StringVar(&d.authorizationFile, "authorization-file", "", "send the content of this `FILE` to the service as the "+
					"Authorization header, such as \"Bearer TOKEN\"; "+
					"a dash (-) reads standard input, and an empty file removes the header")
				f.Var(human.DurationFlag(&d.timeout, 0), "timeout",
					"wait up to this `DURATION` for the service to respond, at most 1m (default 10s)")
				f.BoolVar(&d.replace, "replace", false, "change the existing decoder with this name; settings that you do not specify "+
					"keep their values")
			}},
			{Use: "show NAME", Short: "show a decoder and its most recent calls", Run: d.show},
			{Use: "script NAME", Short: "print the script of a decoder", Run: d.printScript},
			{Use: "dead NAME", Short: "list the values that could not be decoded", Run: d.listDeadLetters, Flags: d.jsonFlag},
			{Use: "retry NAME [ID...]", Short: "send values that could not be decoded to the decoder again, either all of them or only " +
				"the values with the specified IDs", Run: d.retry},
			{Use: "try NAME [HEX...]", Short: "test a decoder with a payload in hexadecimal or with a device's last payload, without " +
				"storing the result", Run: d.try,
				Long: "The flags --script, --port and --output override the decoder's stored settings for this test. With --script, " +
					"you can test a decoder that you have not added yet.",
				Flags: func(f *flagSet) {
					f.StringVar(&d.path, "path", "", "the resource `PATH` of the value, such as /33456/0/123")
					f.StringVar(&d.device, "device", "", "without HEX, decode the last payload of this `DEVICE`; with HEX, the device "+
						"ID to include in the request to the decoder")
					d.scriptFlags(f)
					d.jsonFlag(f)
				}},
			{Use: "redecode NAME", Short: "decode the stored payloads again, and replace the measurements and events that were " +
				"created from them", Run: d.redecode, Flags: d.redecodeFlags,
				Long: "The exit status is 1 if a payload cannot be decoded. If you interrupt the command, the node continues decoding."},
			{Use: "remove NAME", Short: "remove a decoder", Run: d.remove},
		},
	}
}

func describeAuthentication(d api.Decoder) string {
	text := "not signed"
	if d.Signed {
		text = "signed"
	}
	if d.HasAuthorization {
		text += ", with Authorization"
	}
	return text
}

// describeKind returns a one-word description of a script or built-in decoder, such as "script" or
// "builtin:oma-meter".
func describeKind(d api.Decoder) string {
	return shown(strings.TrimSuffix(d.Kind+":"+d.Builtin, ":"))
}

func describeDecoder(d api.Decoder) string {
	if d.URL != "" {
		return fmt.Sprintf("%s, %s, timeout %gs", shown(d.URL), describeAuthentication(d), d.Timeout)
	}
	text := describeKind(d)
	if d.FPort != nil {
		text += fmt.Sprintf(", port %d", *d.FPort)
	}
	if d.KeepDays != nil {
		text += ", keeps payloads for " + human.Count(int64(*d.KeepDays), "day")
	}
	return text
}

func (d *decodersCommand) list() error {
	return printTable(d.invocation, api.DecodersPath, "decoders", "NAME\tURL\tREQUESTS\tFROM", all, func(o api.Decoder) []string {
		from := "own"
		if o.Inherited {
			from = "management"
		}
		if o.URL == "" {
			return []string{shown(o.Name), describeKind(o), "-", from}
		}
		return []string{shown(o.Name), shown(o.URL), describeAuthentication(o), from}
	})
}

// decoderPath returns the API path of the decoder named by the command's first argument, with suffix
// appended.
func (d *decodersCommand) decoderPath(suffix string) string {
	return api.DecodersPath + "/" + url.PathEscape(d.arguments[0]) + suffix
}

// readChange builds the request body of `dormouse decoders add` from the arguments and flags, except
// for the secrets.
func (d *decodersCommand) readChange() (*api.DecoderChange, error) {
	address := strings.Join(d.arguments[1:], "")
	switch {
	case address+d.scriptFile+d.builtin == "" && !d.replace:
		return nil, wrong("specify a URL, --script or --builtin after the decoder's name; to change an existing decoder, use --replace")
	case address != "" && d.scriptFile+d.builtin != "", d.scriptFile != "" && d.builtin != "":
		return nil, wrong("specify only one of a URL, --script and --builtin")
	case strings.HasSuffix(address, ".js") && !strings.Contains(address, "://"):
		return nil, wrong("%s is not a URL; to add a script, use --script %[1]s", shown(address))
	}
	change, err := d.readScriptFlags()
	if err != nil {
		return nil, err
	}
	if address != "" {
		change.URL = &address
	}
	if d.builtin != "" {
		change.Builtin = &d.builtin
	}
	if d.timeout != 0 {
		change.Timeout = platform.Encode(d.timeout.String())
	}
	return change, nil
}

// add creates a decoder, or changes it with --replace. It prints a generated secret once the node has
// stored it.
func (d *decodersCommand) add() error {
	change, err := d.readChange()
	if err != nil {
		return err
	}
	newSecret := ""
	switch {
	case d.generate && d.secretFile != "":
		return wrong("--generate cannot be combined with --secret-file")
	case d.secretFile == "-" && d.authorizationFile == "-":
		return wrong("--secret-file and --authorization-file cannot both read from standard input")
	case d.generate:
		key := make([]byte, 24)
		rand.Read(key) // never fails (crypto/rand)
		newSecret = "whsec_" + base64.StdEncoding.EncodeToString(key)
		change.Secret = &newSecret
	case d.secretFile != "":
		text, err := d.readSecretFile(d.secretFile, "Secret")
		if err != nil {
			return err
		}
		secret := strings.TrimSpace(string(text))
		if secret == "" {
			return wrong("the secret file %s is empty", shown(d.secretFile))
		}
		change.Secret = &secret
	}
	if d.authorizationFile != "" {
		text, err := d.readSecretFile(d.authorizationFile, "Authorization")
		if err != nil {
			return err
		}
		change.Authorization = new(strings.TrimSpace(string(text)))
	}
	if reflect.ValueOf(*change).IsZero() {
		return wrong("--replace requires a new URL, or at least one flag for a setting to change")
	}
	change.Name = d.arguments[0]
	method := http.MethodPost
	path := api.DecodersPath
	if d.replace {
		method = http.MethodPut
		path = d.decoderPath("")
	}
	if err := d.ask(method, path, change, nil); err != nil {
		if statusOf(err) == http.StatusConflict && change.URL == nil && !d.replace && d.ask(http.MethodGet, d.decoderPath(""), nil, nil) == nil {
			return fmt.Errorf("%w (use --replace to change the existing decoder)", err)
		}
		return err
	}
	if newSecret != "" {
		fmt.Fprintln(d.Out, newSecret)
	}
	return d.say("The decoder %s was saved, and can be used in mappings.", shown(d.arguments[0]))
}

// show prints a decoder, and a table of its last calls.
func (d *decodersCommand) show() error {
	if d.json {
		return d.printJSON(d.api.do(http.MethodGet, d.decoderPath(""), nil))
	}
	one := api.Decoder{Waiting: new(0), Dead: new(0), Redecoding: new(false)}
	if err := d.ask(http.MethodGet, d.decoderPath(""), nil, &one); err != nil {
		return err
	}
	var last platform.Page[api.DecoderCall]
	if err := d.ask(http.MethodGet, d.decoderPath("/calls"), nil, &last); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "%s %s\n%s.\n", shown(one.Name), describeDecoder(one), view.DescribeDecoderQueue(one.Waiting, one.Dead))
	if one.Output != nil {
		fmt.Fprintf(d.Out, "output: %s\n", *one.Output)
	}
	if one.LastRedecode != nil {
		fmt.Fprintf(d.Out, "redecode: %s\n", describeRedecode(&one))
	}
	rows := [][]string{{"TIME", "DEVICE", "PATH", "BYTES", "TRY", "STATUS", "MS", "ANSWER"}}
	for _, c := range last.Items {
		status := "-"
		if c.Status != 0 {
			status = strconv.Itoa(c.Status)
		}
		outcome := orNone(printable(cmp.Or(c.Failure, c.Answer)))
		if c.Warnings != nil && len(*c.Warnings) > 0 {
			outcome += " warning: " + printable(strings.Join(*c.Warnings, "; "))
		}
		rows = append(rows, []string{c.Time.Format(time.DateTime), c.Device, c.Path, strconv.Itoa(c.Bytes), strconv.Itoa(c.Attempt),
			status, strconv.FormatInt(c.Duration, 10), outcome})
	}
	return d.printSection(rows)
}

// listDeadLetters prints the payloads that a decoder has failed to decode.
func (d *decodersCommand) listDeadLetters() error {
	if d.json {
		return d.printJSON(d.api.do(http.MethodGet, d.decoderPath("/dead"), nil))
	}
	return printTable(d.invocation, d.decoderPath("/dead"), "dead", "ID\tSINCE\tDEVICE\tPATH\tBYTES\tTRIES\tWHY", all, func(l api.DeadValue) []string {
		return []string{l.ID, l.Since.Format(time.DateTime), l.Device, l.Path, strconv.Itoa(l.Bytes), strconv.Itoa(l.Attempts), printable(l.Failure)}
	})
}

// retry sends payloads that failed to decode to the decoder again: the payloads with the given IDs, or
// all of them. The API treats an empty ID as "all".
func (d *decodersCommand) retry() error {
	which := d.arguments[1:]
	if len(which) == 0 {
		which = []string{""}
	}
	count := 0
	for _, id := range which {
		var sent api.Retried
		if err := d.ask(http.MethodPost, d.decoderPath("/dead"), api.Retry{ID: id}, &sent); err != nil {
			return err
		}
		count += sent.Count
	}
	return d.say("%s sent to the decoder again.", human.Count(int64(count), "value"))
}

func (d *decodersCommand) remove() error {
	return d.deleteAndSay(d.decoderPath(""), "The decoder %s was removed.", shown(d.arguments[0]))
}
