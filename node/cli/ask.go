package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"strings"
	"syscall"
	"time"

	"dormouse/node/internal/cmdtree"
)

// askTimeout is how long an answer is waited for where nobody says.
const askTimeout = 10 * time.Minute

// asking is what `dormouse ask` was asked to do.
type asking struct {
	*people
	group        string
	json, noWait bool
	timeout      time.Duration   // 0: nobody said
	text         string          // of the operation
	busy         chan struct{}   // a place for each request that is under way
	signalled    context.Context // done by Ctrl-C
}

func init() { register(declareAsk) }

func declareAsk(p *people) command {
	a := &asking{people: p, busy: make(chan struct{}, askAtOnce)}
	return command{
		Use: "ask [DEVICE] COMMAND...", Short: "send a command to a device, and print the answer", Topic: cmdtree.Operations,
		Long: `DEVICE is an endpoint name or an ID; leave it out with --group. docs/commands.md lists the commands.

  dormouse ask meter-1 read /3/0/9
  dormouse ask meter-1 'write /3/0/14 "+01:00"' 'read /3/0/14'
  dormouse ask meter-1 - < commands.txt

Several quoted commands form one operation, with an answer for each. A dash reads them from standard input, one per line.
If the device sleeps, ask waits only with --timeout. The operation stays queued either way, and dormouse operations shows its result.

The exit status is 0 if all commands were answered, 1 if one failed, 2 if the command line is wrong, 3 if an operation has not
ended yet, and 130 after Ctrl-C.`,
		Run: a.ask, DashedWords: true,
		Flags: func(f *flagSet) {
			f.StringVar(&a.group, "group", "", "ask all devices"+inGroup)
			f.Func("timeout", "wait up to this `DURATION`, such as 30s or 2h; by default 10m for a device that is awake", a.setTimeout)
			f.BoolVar(&a.noWait, "no-wait", false, "print the ID of the operation, and do not wait")
			f.BoolVar(&a.json, "json", false, "print each operation as a line of JSON")
		},
	}
}

// inGroup ends the help text of a flag --group.
const inGroup = " in this `GROUP` and its subgroups; give its name, path or ID"

func (a *asking) setTimeout(text string) (err error) {
	if a.timeout, err = time.ParseDuration(text); err == nil && a.timeout <= 0 {
		err = errors.New("it must be more than 0")
	}
	return err
}

func (a *asking) ask() error {
	words := a.arguments
	if a.group == "" {
		words = words[1:]
	}
	if a.noWait && a.timeout > 0 {
		return wrong("--no-wait waits for nothing, so it has no --timeout")
	}
	var err error
	if a.text, err = a.commands(words); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	context.AfterFunc(ctx, stop) // a second signal ends the process
	a.signalled = ctx
	limit := a.timeout
	if limit == 0 {
		limit = askTimeout
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	if a.group != "" {
		return a.askGroup(ctx)
	}
	t, err := a.device(a.arguments[0])
	if err != nil {
		return err
	}
	q := question{target: t}
	a.pose(ctx, &q)
	a.wait(ctx, &q)
	return a.tell(&q)
}

// commands is the text of an operation. The first word says by a blank in it whether each
// is a command of its own, or all are the words of one.
func (s System) commands(words []string) (string, error) {
	switch {
	case len(words) == 0:
		return "", wrong("what is asked is missing, such as 'read /3/0/9'")
	case len(words) == 1 && words[0] == "-":
		text, err := io.ReadAll(io.LimitReader(s.In, maxCommands+1))
		switch {
		case err != nil:
			return "", fmt.Errorf("reading the commands: %w", err)
		case len(text) > maxCommands:
			return "", wrong("the standard input has more than %d bytes of commands", maxCommands)
		case strings.TrimSpace(string(text)) == "":
			return "", wrong("the standard input has no commands")
		}
		return strings.TrimPrefix(strings.TrimSpace(string(text)), "\ufeff"), nil
	case strings.ContainsAny(strings.TrimSpace(words[0]), " \t\n"):
		for i := range words {
			words[i] = strings.TrimSpace(words[i])
		}
		return strings.Join(words, "\n"), nil
	}
	return strings.TrimSpace(strings.Join(words, " ")), nil
}

// maxCommands bounds what is read of the input, bytes: more than a node takes.
const maxCommands = 1 << 20
