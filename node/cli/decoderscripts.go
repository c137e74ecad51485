package cli

import (
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"dormouse/node/api"
	"dormouse/node/service/decoders"
)

// scriptFlags declares the flags --script, --port and --output, which the add and try subcommands
// share.
func (d *decodersCommand) scriptFlags(f *flagSet) {
	f.StringVar(&d.scriptFile, "script", "", "decode with the function decodeUplink in this JavaScript `FILE`; a dash (-) reads standard input")
	f.StringVar(&d.port, "port", "", "the port `NUMBER` that is passed to the script as fPort; the default for a new decoder is 1")
	f.StringVar(&d.outputFile, "output", "", "a JSON or YAML `FILE` that defines how the decoded fields are stored; a file that "+
		"contains only {} selects the default")
}

// readScriptFlags returns the request fields for the flags --script, --output, --port and --keep-days,
// reading the files that they name.
func (d *decodersCommand) readScriptFlags() (change *api.DecoderChange, err error) {
	if d.scriptFile == "-" && d.outputFile == "-" {
		return nil, wrong("--script and --output cannot both read from standard input")
	}
	change = &api.DecoderChange{}
	for _, n := range []struct {
		flag, text string
		field      **int
	}{{"port", d.port, &change.FPort}, {"keep-days", d.keepDays, &change.KeepDays}} {
		if !d.flags.Changed(n.flag) {
			continue
		}
		number, err := strconv.Atoi(n.text)
		if err != nil {
			return nil, wrong("--%s %q is not a whole number", n.flag, n.text)
		}
		*n.field = &number
	}
	if d.scriptFile != "" {
		change.Script = new("")
		*change.Script, err = readDecoderFile(d.invocation, d.scriptFile, decoders.ReadScript)
	}
	if d.outputFile != "" && err == nil {
		change.Output, err = readDecoderFile(d.invocation, d.outputFile, decoders.ReadOutput)
	}
	return change, err
}

func readDecoderFile[T any](inv *invocation, name string, parse func([]byte) (T, error)) (parsed T, err error) {
	data, err := inv.read(name)
	if err != nil {
		return parsed, err
	}
	if parsed, err = parse(data); err != nil {
		err = fmt.Errorf("cannot read %s: %w", shown(name), err)
	}
	return parsed, err
}

// printScript prints a decoder's stored script. Control characters are escaped only if the output is a
// terminal.
func (d *decodersCommand) printScript() error {
	var one api.Decoder
	switch err := d.ask(http.MethodGet, d.decoderPath(""), nil, &one); {
	case err != nil:
		return err
	case one.Kind != api.DecoderScript:
		return fmt.Errorf("the decoder %s is not a script decoder, so it has no script to print", shown(one.Name))
	case one.Inherited:
		return errors.New("the script belongs to the management tenant, and other tenants cannot view it")
	}
	out, terminal := d.fileOutput()
	if terminal {
		out = d.Out
	}
	_, err := io.WriteString(out, one.Script)
	return err
}

// try decodes one test payload and prints the result. With --script, the decoder does not have to exist
// on the node.
func (d *decodersCommand) try() error {
	request, err := d.trialRequest()
	if err != nil {
		return err
	}
	var answer withJSON[api.DecoderTrial]
	err = d.ask(http.MethodPost, d.decoderPath("/try"), request, &answer)
	if statusOf(err) == http.StatusNotFound && d.scriptFile != "" {
		request.Name = d.arguments[0]
		err = d.ask(http.MethodPost, api.DecodersPath+"/try", request, &answer)
	}
	t := &answer.value
	switch {
	case err != nil:
		return err
	case t.Status != 0: // an HTTP service has responded
		d.warnUnused("for a decoder that is an HTTP service", "json")
		if t.Answer != nil {
			fmt.Fprintf(d.Out, "%s\n", t.Answer)
		}
	case d.json:
		fmt.Fprintf(d.Out, "%s\n", answer.raw)
	default:
		err = d.printTrial(t)
	}
	if t.Failure != "" {
		_ = d.say("%s", printable(t.Failure))
		return ending(Failed)
	}
	return err
}

var hexSeparators = strings.NewReplacer("0x", "", "0X", "", ":", "", ",", "")

// trialRequest builds the request body of `dormouse decoders try`, which has either a payload in hex or
// the device whose last payload is used.
func (d *decodersCommand) trialRequest() (*api.TryValue, error) {
	flags, err := d.readScriptFlags()
	if err != nil {
		return nil, err
	}
	request := &api.TryValue{Path: d.path, Device: d.device, Script: flags.Script, FPort: flags.FPort}
	if flags.Output != nil {
		request.Output = &flags.Output
	}
	if value := strings.Join(d.arguments[1:], " "); value != "" {
		if _, err := hex.DecodeString(strings.Join(strings.Fields(hexSeparators.Replace(value)), "")); err != nil {
			return nil, wrong("the payload must be in hexadecimal, with two digits for each byte")
		}
		request.Value = value
		return request, nil
	}
	if d.device == "" {
		return nil, wrong("no payload was specified: pass it in hexadecimal after the decoder's name, or use --device to decode a " +
			"device's last payload")
	}
	device, err := d.findDevice(d.device)
	request.Device = device.id.String()
	return request, err
}

// printTrial prints the decoded fields of a decoder test as a table. The script's console output and
// the warnings go to standard error.
func (d *decodersCommand) printTrial(t *api.DecoderTrial) error {
	if t.Path != "" {
		_ = d.say("The value of %s at %s is %s.", t.Path, t.Time.Format(time.RFC3339), orNone(t.Value))
	}
	for line := range strings.Lines(t.Log) {
		_ = d.say("console: %s", printable(strings.TrimSuffix(line, "\n")))
	}
	for _, warning := range t.Warnings {
		_ = d.say("warning: %s", printable(warning))
	}
	if len(t.Fields) == 0 {
		if t.Failure != "" {
			return nil
		}
		_, err := fmt.Fprintf(d.Out, "The decoder's result contains no fields. The following would be stored: %s\n", orNone(string(t.Answer)))
		return err
	}
	rows := [][]string{{"FIELD", "VALUE", "BECOMES"}}
	for _, f := range t.Fields {
		value := printable(f.Value)
		if f.Count > 1 {
			value += fmt.Sprintf(" and %d more", f.Count-1)
		}
		rows = append(rows, []string{printable(f.Name), value, printable(f.Becomes)})
	}
	if err := d.printRows(rows); err != nil || t.ProposedOutput == nil {
		return err
	}
	return d.say("The following output definition would store the readings more completely. To use it, review it, save it to a file, and pass "+
		"that file to --output:\n%s", printable(string(t.ProposedOutput)))
}
