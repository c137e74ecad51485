package cli

import (
	"fmt"
	"net/http"
	"time"

	"dormouse/node/api"
	"dormouse/node/view"
)

func (d *decodersCommand) redecodeFlags(f *flagSet) {
	f.StringVar(&d.from, "from", "", "decode only payloads from this `TIME` or later: a date in UTC, a timestamp such as "+
		"2026-01-31T12:00:00+01:00, or a relative time such as 2d")
	f.StringVar(&d.to, "to", "", "decode only payloads from before this `TIME`")
	f.StringVar(&d.device, "device", "", "decode only the payloads of this `DEVICE`")
	f.BoolVar(&d.noWait, "no-wait", false, "exit without waiting for the decoding to finish")
}

// redecode asks the server to run a decoder again on the raw device payloads that are stored for it. It waits
// for the result unless --no-wait is given.
func (d *decodersCommand) redecode() (err error) {
	var which api.Redecode
	for _, end := range []struct {
		flag, text string
		at         *time.Time
	}{{"from", d.from, &which.From}, {"to", d.to, &which.To}} {
		if !d.flags.Changed(end.flag) {
			continue
		}
		if *end.at, err = parseTimeOrAge(end.text, time.Now(), time.UTC); err != nil {
			return err
		}
	}
	if d.device != "" {
		device, err := d.findDevice(d.device)
		if err != nil {
			return err
		}
		which.Device = device.id.String()
	}
	if err := d.ask(http.MethodPost, d.decoderPath("/redecode"), which, nil); err != nil {
		return err
	}
	if d.noWait {
		return d.say("The stored payloads are being decoded again. To see the progress, run: %s", d.hint("decoders show", shown(d.arguments[0])))
	}
	return d.awaitRedecode()
}

// awaitRedecode polls and prints the progress of a re-decoding run, in which a decoder processes its stored
// payloads again, until the run ends. A response with status 503 does not stop the polling.
func (d *decodersCommand) awaitRedecode() error {
	said := ""
	for pause := 100 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		one := api.Decoder{Redecoding: new(false), LastRedecode: new(api.Redecoded)}
		err := d.ask(http.MethodGet, d.decoderPath(""), nil, &one)
		switch progress := describeRedecode(&one); {
		case statusOf(err) == http.StatusServiceUnavailable:
		case err != nil:
			return err
		case !*one.Redecoding:
			fmt.Fprintln(d.Out, progress)
			if one.LastRedecode.Failed > 0 {
				return ending(Failed)
			}
			return nil
		case progress != said:
			said = progress
			_ = d.say("%s", progress)
		}
		time.Sleep(pause)
	}
}

// describeRedecode returns the progress of a decoder's latest re-decoding run for the terminal, with the time in UTC.
func describeRedecode(d *api.Decoder) string {
	return printable(view.DescribeRedecode(d, func(t time.Time) string { return t.UTC().Format(time.DateTime) }))
}
