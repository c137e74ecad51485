package cli

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"

	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/cli/devicecheck"
)

// registrationWait implements the flag --wait of `dormouse test-device`. With a limit of 0, it does not wait.
type registrationWait struct {
	*invocation
	limit       time.Duration
	end         time.Time
	isOwnServer bool // the server is a temporary one, so all of its rejections concern this test
	announced   bool
}

// registrationPoll is the time between two checks whether the device has registered.
const registrationPoll = 200 * time.Millisecond

func newRegistrationWait(inv *invocation, limit time.Duration, isOwnServer bool) *registrationWait {
	return &registrationWait{invocation: inv, limit: limit, end: time.Now().Add(limit), isOwnServer: isOwnServer}
}

// findDevice returns the device that the command line names. It waits for a device that does not exist yet, because
// a server may add a device when it first connects.
func (w *registrationWait) findDevice(ctx context.Context) (target, error) {
	for {
		device, err := w.invocation.findDevice(w.arguments[0])
		if w.limit == 0 || !errors.Is(err, errNoDevice) {
			return device, err
		}
		err = w.pause(ctx, target{endpoint: w.arguments[0]}, "the server has no such device")
		if err != nil {
			return target{}, err
		}
	}
}

// awaitRegistration returns when the device is registered.
func (w *registrationWait) awaitRegistration(ctx context.Context, d *testedDevice) error {
	for w.limit > 0 {
		registration, err := d.Registration()
		if err != nil || registration.Registered {
			return err
		}
		err = w.pause(ctx, d.target, "it has not registered")
		if err != nil {
			return err
		}
	}
	return nil
}

// pause waits until the next check is due. If the time is up, it returns an error that describes the device's state.
func (w *registrationWait) pause(ctx context.Context, device target, state string) error {
	limit := human.CompactDuration(w.limit)
	if !time.Now().Before(w.end) {
		return fmt.Errorf("%w: %s after %s%s", devicecheck.ErrAbsent, state, limit, w.describeRejections(device))
	}
	if !w.announced {
		w.announced = true
		_ = w.say("Waiting up to %s for %s to register.", limit, shown(device.endpoint))
	}
	timing.Sleep(ctx, registrationPoll)
	return ctx.Err()
}

// describeRejections returns a line for each of the latest reasons why the server has rejected the device.
func (w *registrationWait) describeRejections(device target) string {
	const most = 3
	var all api.Refusals
	_ = w.ask(http.MethodGet, platform.RefusalsPath, nil, &all) // the explanation is optional
	var lines []string
	for _, r := range all.List {
		isRelevant := w.isOwnServer || r.Endpoint == device.endpoint || r.Device == device.id.String()
		if isRelevant && len(lines) < most {
			lines = append(lines, fmt.Sprintf("\nThe server rejected %s at %s: %s", describeRejected(r), r.Time.Format(time.RFC3339), w.describeReason(r)))
		}
	}
	return strings.Join(lines, "")
}

// describeReason returns the reason for a rejection. For a temporary server, it omits the sentences that recommend
// another dormouse command, because no other command can reach that server.
func (w *registrationWait) describeReason(r api.Refusal) string {
	sentences := strings.SplitAfter(printable(r.Reason), ". ")
	advice := slices.DeleteFunc(sentences[1:], func(s string) bool { return w.isOwnServer && strings.Contains(s, "dormouse ") })
	return strings.TrimSpace(sentences[0] + strings.Join(advice, ""))
}

// describeRejected names a rejected client by what it has presented.
func describeRejected(r api.Refusal) string {
	switch {
	case r.Endpoint != "":
		return "the endpoint " + shown(r.Endpoint)
	case r.Identity != "":
		return "the PSK identity " + shown(r.Identity)
	case r.Subject != "":
		return "the certificate " + shown(r.Subject)
	}
	return "the client " + r.Address
}
