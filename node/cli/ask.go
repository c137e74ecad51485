package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/codec/textfile"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

// askTimeout is how long `dormouse ask` waits for a result if --timeout is not given.
const askTimeout = 10 * time.Minute

// askCommand holds the flags and the state of `dormouse ask`.
type askCommand struct {
	*invocation
	selected     selection
	json, noWait bool
	timeout      time.Duration // 0 if --timeout was not given
	text         string        // the commands of the operation
	expires      expiryFlag
	wake         bool
	fragments    platform.Fragments // further fields of the operation
	requestSlots chan struct{}      // a semaphore that limits concurrent requests
	signalled    context.Context    // cancelled by Ctrl-C
}

func init() { register(declareAsk) }

func declareAsk(inv *invocation) command {
	a := &askCommand{invocation: inv, requestSlots: make(chan struct{}, maxConcurrentRequests)}
	return command{
		Use: "ask [DEVICE] COMMAND...", Short: "send a command to a device, and print the response", Topic: cmdtree.Operations,
		Long: `DEVICE is the endpoint name or the ID of the device. Omit DEVICE if you use --device, --group or --filter.
COMMAND is a device command such as read or write; docs/commands.md lists all device commands.

  dormouse ask meter-1 read /3/0/9
  dormouse ask meter-1 'write /3/0/14 "+01:00"' 'read /3/0/14'
  dormouse ask meter-1 - < commands.txt

To send several commands as one operation, put each command in quotes. The response to each command is printed.
If you pass a dash (-) instead of a command, the commands are read from standard input, one per line.

If the device is asleep, dormouse ask returns immediately, unless you specify --timeout or --wake. In any case the operation stays queued
for the device, and you can view its result later with dormouse operations show.

The exit status is 0 if the device responded successfully to all commands, 1 if a command failed, 2 if the command line is invalid,
3 if an operation has not finished yet, and 130 if you pressed Ctrl-C.`,
		Run: a.run, DashedWords: true,
		Flags: func(f *flagSet) {
			a.selected.commandFlags(f)
			a.selected.unknownFlag(f)
			f.Func("timeout", "wait up to this `DURATION` for the response, such as 30s or 2h; the default is 10m if the "+
				"device is awake", a.setTimeout)
			f.BoolVar(&a.noWait, "no-wait", false, "print the ID of the operation, and exit without waiting for the response")
			f.BoolVar(&a.json, "json", false, "print each operation as a line of JSON")
			a.expires.declare(f, "from now")
			f.BoolVar(&a.wake, "wake", false, wakeFlagHelp)
			a.yesFlag(f)
		},
	}
}

func (a *askCommand) setTimeout(text string) (err error) {
	a.timeout, err = human.ParseDuration(text)
	if err == nil && a.timeout <= 0 {
		err = errors.New("the duration must be greater than 0")
	}
	return err
}

// run sends the commands to one device or to a group, and waits for the results until the timeout
// expires or a signal arrives.
func (a *askCommand) run() error {
	words := a.arguments
	if !a.selected.isSet() {
		words = words[1:]
	}
	if a.noWait && a.timeout > 0 {
		return wrong("--no-wait cannot be combined with --timeout")
	}
	if a.wake && a.selected.isSet() { // a bulk operation says how many calls it may cause
		return wrong("--wake cannot be combined with --group, --filter or --device; use %s", a.hint("bulk run", "--group GROUP --wake"))
	}
	var err error
	if a.text, err = a.operationText(words); err != nil {
		return err
	}
	a.fragments, err = a.expires.fragments(time.Now())
	if err != nil {
		return err
	}
	if err := a.checkWakeFlag(a.wake); err != nil {
		return err
	}
	a.fragments = a.fragments.WithWake(a.wake)
	devices, err := a.announceDevices()
	if err != nil {
		return err
	}
	ctx, stop := untilSignal()
	defer stop()
	a.signalled = ctx
	limit := cmp.Or(a.timeout, askTimeout)
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if a.selected.isSet() {
		return a.askGroup(ctx, devices)
	}
	t, err := a.findDevice(a.arguments[0])
	if err != nil {
		return err
	}
	q := deviceOperation{target: t}
	a.createOperation(ctx, &q)
	a.awaitOperation(ctx, &q)
	return a.printOutcome(&q)
}

// operationText joins command-line arguments into the command text of an operation. If the first
// argument contains white space, each argument is a separate command. Otherwise, the arguments are the
// words of a single command. A single "-" reads the commands from standard input.
func (s System) operationText(words []string) (string, error) {
	switch {
	case len(words) == 0:
		return "", wrong("no device command was specified: pass a command such as 'read /3/0/9'")
	case len(words) == 1 && words[0] == "-":
		text, err := io.ReadAll(io.LimitReader(s.In, maxCommandBytes+1))
		if len(text) > maxCommandBytes {
			return "", wrong("the commands on standard input exceed the limit of %d bytes", maxCommandBytes)
		}
		if err == nil {
			text, err = textfile.Decode(text)
		}
		switch {
		case err != nil:
			return "", fmt.Errorf("cannot read the device commands from standard input: %w", err)
		case strings.TrimSpace(string(text)) == "":
			return "", wrong("standard input does not contain any commands")
		}
		return strings.TrimSpace(string(text)), nil
	case strings.ContainsAny(strings.TrimSpace(words[0]), " \t\n"):
		for i := range words {
			words[i] = strings.TrimSpace(words[i])
		}
		return strings.Join(words, "\n"), nil
	}
	return strings.TrimSpace(strings.Join(words, " ")), nil
}

// maxCommandBytes is the maximum size of the command text read from standard input. It is larger than
// the limit that a node enforces.
const maxCommandBytes = 1 << 20
