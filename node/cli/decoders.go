package cli

import (
	"cmp"
	"crypto/rand"
	"encoding/base64"
	"encoding/hex"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"time"

	"dormouse/node/backend"
	"dormouse/node/internal/front/cmdtree"
)

// decodersCommand holds the flags of `dormouse decoders`.
type decodersCommand struct {
	*invocation
	secretFile, path, device string
	authorizationFile        string
	timeout                  time.Duration
	replace, json            bool
}

func init() { register(declareDecoders) }

func declareDecoders(inv *invocation) command {
	d := &decodersCommand{invocation: inv}
	jsonFlag := func(f *flagSet) { f.BoolVar(&d.json, "json", false, "print the API's answer as JSON") }
	const harmless = "secret-file generate authorization-file replace timeout json" // flags that a verb which only reads may ignore
	return command{
		Use: "decoders", Short: "manage the services that decode values", Topic: cmdtree.Devices,
		Long: `The server sends a resource's values to the decoder that its mapping names. docs/decoders.md has the details.

  dormouse decoders add valve https://decoder.example.com
  dormouse types set 33456 123 '{"customActions":[{"decoder":"valve"}]}'`,
		Verbs: []command{
			{Use: "list", Short: "list the decoders", Run: d.list, Ignores: harmless},
			{Use: "add NAME URL", Short: "add a decoder", Run: d.add, Ignores: "json", Flags: func(f *flagSet) {
				f.StringVar(&d.secretFile, "secret-file", "", "sign requests with the secret in this `FILE`; a dash reads standard input. It is not shown again")
				inv.generateFlag(f, "secret")
				f.StringVar(&d.authorizationFile, "authorization-file", "", "send the text of this `FILE` as the Authorization header, such as \"Bearer TOKEN\"; "+
					"a dash reads standard input, and an empty file removes the header")
				f.DurationVar(&d.timeout, "timeout", 0, "wait up to this `DURATION` for an answer, at most 1m (default 10s)")
				f.BoolVar(&d.replace, "replace", false, "change the decoder with that name")
			}},
			{Use: "show NAME", Short: "show a decoder and its last calls", Run: d.show, Flags: jsonFlag, Ignores: harmless},
			{Use: "dead NAME", Short: "list the values that could not be decoded", Run: d.listDeadLetters, Flags: jsonFlag, Ignores: harmless},
			{Use: "retry NAME [ID...]", Short: "send the values that could not be decoded again: all, or those with these IDs", Run: d.retry, Ignores: "replace timeout json"},
			{Use: "try NAME HEX", Short: "decode some bytes as a test, and store nothing", Run: d.try, Ignores: "replace json", Flags: func(f *flagSet) {
				f.StringVar(&d.path, "path", "", "the resource `PATH` that the request names, such as /33456/0/123")
				f.StringVar(&d.device, "device", "", "the device `ID` that the request names")
			}},
			{Use: "remove NAME", Short: "remove a decoder", Run: d.remove, Ignores: "generate replace timeout json"},
		},
	}
}

func describeAuthentication(d backend.Decoder) string {
	text := "not signed"
	if d.Signed {
		text = "signed"
	}
	if d.HasAuthorization {
		text += ", with Authorization"
	}
	return text
}

func (d *decodersCommand) list() error {
	return table(d.invocation, backend.DecodersPath, "decoders", "NAME\tURL\tREQUESTS\tFROM", all, func(o backend.Decoder) []string {
		from := "own"
		if o.Inherited {
			from = "management"
		}
		return []string{shown(o.Name), shown(o.URL), describeAuthentication(o), from}
	})
}

// decoderPath returns the API path of the decoder in the first argument, with a suffix.
func (d *decodersCommand) decoderPath(suffix string) string {
	return backend.DecodersPath + "/" + url.PathEscape(d.arguments[0]) + suffix
}

// add creates a decoder, or changes it with --replace. It prints a generated secret once the node has
// stored it.
func (d *decodersCommand) add() error {
	change := map[string]any{"name": d.arguments[0], "url": d.arguments[1]}
	if d.timeout != 0 {
		change["timeout"] = d.timeout.String()
	}
	newSecret := ""
	switch {
	case d.generate && d.secretFile != "":
		return wrong("--generate cannot be combined with --secret-file")
	case d.secretFile == "-" && d.authorizationFile == "-":
		return wrong("only one of --secret-file and --authorization-file can be the standard input")
	case d.generate:
		key := make([]byte, 24)
		rand.Read(key) // never fails (crypto/rand)
		newSecret = "whsec_" + base64.StdEncoding.EncodeToString(key)
		change["secret"] = newSecret
	case d.secretFile != "":
		text, err := d.readSecretFile(d.secretFile, "Secret")
		if err != nil {
			return err
		}
		secret := strings.TrimSpace(string(text))
		if secret == "" {
			return wrong("there is no secret in %s", shown(d.secretFile))
		}
		change["secret"] = secret
	}
	if d.authorizationFile != "" {
		text, err := d.readSecretFile(d.authorizationFile, "Authorization")
		if err != nil {
			return err
		}
		change["authorization"] = strings.TrimSpace(string(text))
	}
	method, path := http.MethodPost, backend.DecodersPath
	if d.replace {
		method, path = http.MethodPut, d.decoderPath("")
	}
	if err := d.ask(method, path, change, nil); err != nil {
		return err
	}
	if newSecret != "" {
		fmt.Fprintln(d.Out, newSecret)
	}
	return d.say("Mappings may name the decoder %s.", shown(d.arguments[0]))
}

// show prints a decoder, and a table of its last calls.
func (d *decodersCommand) show() error {
	if d.json {
		return d.printJSON(d.api.do(http.MethodGet, d.decoderPath(""), nil))
	}
	one := backend.Decoder{Waiting: new(0), Dead: new(0)}
	if err := d.ask(http.MethodGet, d.decoderPath(""), nil, &one); err != nil {
		return err
	}
	var last struct{ Calls []backend.DecoderCall }
	if err := d.ask(http.MethodGet, d.decoderPath("/calls"), nil, &last); err != nil {
		return err
	}
	fmt.Fprintf(d.Out, "%s %s, %s, at most %gs: %d values wait, %d are dead letters\n", shown(one.Name), shown(one.URL), describeAuthentication(one), one.Timeout, *one.Waiting, *one.Dead)
	if len(last.Calls) == 0 {
		return nil
	}
	out := columns{out: d.Out}
	fmt.Fprintln(d.Out)
	if err := out.row("TIME", "DEVICE", "PATH", "BYTES", "TRY", "STATUS", "MS", "ANSWER"); err != nil {
		return err
	}
	for _, c := range last.Calls {
		status := "-"
		if c.Status != 0 {
			status = strconv.Itoa(c.Status)
		}
		outcome := orNone(printable(cmp.Or(c.Failure, c.Answer)))
		err := out.row(c.Time.Format(time.DateTime), c.Device, c.Path, strconv.Itoa(c.Bytes), strconv.Itoa(c.Attempt),
			status, strconv.FormatInt(c.Duration, 10), outcome)
		if err != nil {
			return err
		}
	}
	return out.end(nil)
}

func (d *decodersCommand) listDeadLetters() error {
	if d.json {
		return d.printJSON(d.api.do(http.MethodGet, d.decoderPath("/dead"), nil))
	}
	return table(d.invocation, d.decoderPath("/dead"), "dead", "ID\tSINCE\tDEVICE\tPATH\tBYTES\tTRIES\tWHY", all, func(l backend.DeadValue) []string {
		return []string{l.ID, l.Since.Format(time.DateTime), l.Device, l.Path, strconv.Itoa(l.Bytes), strconv.Itoa(l.Attempts), printable(l.Failure)}
	})
}

// retry sends dead letters to the decoder again. To the API, an empty ID means all.
func (d *decodersCommand) retry() error {
	which := d.arguments[1:]
	if len(which) == 0 {
		which = []string{""}
	}
	count := 0
	for _, id := range which {
		var sent struct{ Retried int }
		if err := d.ask(http.MethodPost, d.decoderPath("/dead"), map[string]string{"id": id}, &sent); err != nil {
			return err
		}
		count += sent.Retried
	}
	return d.say("%s sent again.", countOf(int64(count), "value"))
}

func (d *decodersCommand) try() error {
	if _, err := hex.DecodeString(d.arguments[1]); err != nil {
		return wrong("the bytes are hex digits, two for each")
	}
	var t backend.Tried
	if err := d.ask(http.MethodPost, d.decoderPath("/try"), backend.TryValue{Value: d.arguments[1], Path: d.path, Device: d.device}, &t); err != nil {
		return err
	}
	if t.Answer != nil {
		fmt.Fprintf(d.Out, "%s\n", t.Answer)
	}
	if t.Failure != "" {
		_ = d.say("%s", printable(t.Failure))
		return ending(Failed)
	}
	return nil
}

func (d *decodersCommand) remove() error {
	if _, err := d.api.do(http.MethodDelete, d.decoderPath(""), nil); err != nil {
		return err
	}
	return d.say("The decoder %s is removed.", shown(d.arguments[0]))
}
