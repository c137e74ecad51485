package subscriptions

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode"

	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/util/timing"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/service/dataout/feed"
	"dormouse/node/service/dataout/target"
)

// TypeCommandRefused is the CloudEvent type of the message that explains why a command was rejected.
const TypeCommandRefused = "dormouse.command.refused"

const (
	maxCommand   = 64 << 10 // bytes in the payload of a command
	maxRequestID = 255      // bytes in a requestId, the same limit as for an Idempotency-Key
	firstRetry   = 100 * time.Millisecond
	maxRetry     = 2 * time.Second
	// maxFaults is the maximum number of attempts of one command that may fail with HTTP status 500.
	// The command is then rejected, because it may be causing the failure.
	maxFaults = 5
)

// CommandAPI provides in-process access to the node's HTTP API.
type CommandAPI struct {
	Handler http.Handler
	// Login returns the principal that an API token authenticates, acting in the user's own tenant.
	Login func(access.Secret) (access.Principal, error)
	// Admit counts one request against the rate limit of the principal's tenant, and returns an error
	// if the limit is exceeded.
	Admit func(*access.Principal) error
}

// Authorize returns the principal that an API token authenticates. It returns a readable error if the
// token is not valid for the tenant or lacks the permission to create operations.
func (a *CommandAPI) Authorize(tenant, token string) (access.Principal, error) {
	p, err := a.Login(access.Secret(token))
	switch {
	case errors.Is(err, access.ErrUnauthorized) || err == nil && p.Home != tenant:
		return p, errors.New("the API token is not valid for this tenant; it may have been revoked or have expired")
	case err == nil && !p.Permissions.Has(access.OperationCreate):
		return p, fmt.Errorf("the API token cannot send commands to devices because it lacks the permission %s", access.OperationCreate)
	}
	return p, err
}

// CommandSubmitter creates device operations from the commands that one subscription receives.
type CommandSubmitter struct {
	API    *CommandAPI
	Tenant string // the tenant's ID in the API
	Token  string
	Source string // the feed.Message.Source of rejection messages
	// Delayed is called with the reason whenever a command must be retried because of a server error.
	Delayed func(reason string)
}

// refusal is the JSON data of a TypeCommandRefused message, which tells the sender why a command was rejected.
type refusal struct {
	RequestID string `json:"requestId,omitempty"`
	Status    int    `json:"status"` // an HTTP status code
	Message   string `json:"message"`
}

// CheckToken returns an error if the CommandSubmitter's API token is not currently allowed to create
// operations.
func (s *CommandSubmitter) CheckToken() error {
	_, err := s.authorize()
	return err
}

func (s *CommandSubmitter) authorize() (access.Principal, error) {
	p, err := s.API.Authorize(s.Tenant, s.Token)
	if err != nil {
		err = platform.Messagef("%s: %w", platform.Field("commandToken"), err)
	}
	return p, err
}

// Submit creates the device operation for an MQTT command, and retries while the cluster is busy. There are
// three outcomes:
//
//   - The operation is committed: both results are nil.
//   - The command is rejected: the result is the rejection message to publish.
//   - The outcome is undecided, because ctx has ended or the API token has become invalid: the result is an
//     error.
func (s *CommandSubmitter) Submit(ctx context.Context, c target.Command) (*feed.Message, error) {
	body, requestID, invalid := parseCommand(c)
	faults := 0
	for pause := firstRetry; ; pause = min(2*pause, maxRetry) {
		p, err := s.authorize()
		if err != nil && !errors.Is(err, api.ErrBusy) {
			return nil, err
		}
		if err == nil {
			err = invalid
		}
		if err == nil {
			err = s.API.Admit(&p)
			if err == nil {
				err = s.API.createOperation(api.As(ctx, &p), c, body, requestID)
			}
		}
		if err == nil || ctx.Err() != nil {
			return nil, ctx.Err()
		}
		answer := answerOf(err)
		if answer.status == http.StatusInternalServerError {
			faults++
		}
		throttled := errors.Is(err, access.ErrThrottled)
		if !throttled && answer.status < 500 || faults == maxFaults {
			return s.newRefusal(refusal{requestID, answer.status, answer.message}), nil
		}
		if !throttled {
			s.Delayed(answer.message)
		}
		if !timing.Sleep(ctx, pause) {
			return nil, ctx.Err()
		}
	}
}

// parseCommand validates the JSON payload of a command, and returns its fields and its requestId. If
// the requestId is valid, it is returned even with an error, so that the sender can tell which command
// was rejected.
func parseCommand(c target.Command) (body platform.Fragments, requestID string, err error) {
	if body, err = platform.ParseFragments(c.Payload); err != nil {
		return nil, "", err
	}
	requestID, _ = body.Text("requestId") // yields "" if the field is not a string
	if requestID == "" || len(requestID) > maxRequestID || strings.ContainsFunc(requestID, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		return nil, "", api.Refuse(api.ErrUnprocessable, "requestId must be a printable string of 1 to %d bytes, and must be unique for each command.", maxRequestID)
	}
	switch {
	case len(c.Payload) > maxCommand:
		err = api.Refuse(api.ErrTooLarge, "A command must not be larger than %d bytes.", maxCommand)
	case c.Retained:
		err = api.Refuse(api.ErrBadRequest, "Retained MQTT messages are not accepted as commands. Publish the command without the retain flag.")
	case len(body.Without("id", "status", "specversion")) < len(body):
		// These fields indicate one of dormouse's own outgoing messages. An MQTT 3.1.1 bridge drops the
		// properties by which such messages are normally recognized.
		err = api.Refuse(api.ErrUnprocessable, "A command must not have the fields \"id\", \"status\" or \"specversion\", because they identify messages that the server itself publishes.")
	}
	return body, requestID, err
}

func (s *CommandSubmitter) newRefusal(r refusal) *feed.Message {
	data, _ := json.Marshal(r) // cannot fail
	return &feed.Message{
		ID: "refused-" + strings.ToLower(rand.Text()[:16]), Source: s.Source, Tenant: s.Tenant, Type: TypeCommandRefused,
		Time: time.Now().Truncate(time.Millisecond), Data: data,
	}
}

// createOperation creates an operation through the API for the device that the command's topic names.
// It rejects a command whose deviceId field names a different device.
func (a *CommandAPI) createOperation(ctx context.Context, c target.Command, body platform.Fragments, requestID string) error {
	device, err := a.findDevice(ctx, c)
	if err != nil {
		return err
	}
	if named, _ := body.Text("deviceId"); body.Get("deviceId") != nil && named != device {
		return api.Refuse(api.ErrUnprocessable, "deviceId must be omitted or must be %q, the ID of the device that the topic names.", device)
	}
	_, err = a.request(ctx, http.MethodPost, platform.OperationsPath, requestID, body.With("deviceId", json.RawMessage(strconv.Quote(device))).Append(nil))
	return err
}

// findDevice returns the ID of the device that a command's topic names, either by ID or by endpoint
// name. A device ID takes precedence over an endpoint name with the same digits, so a device cannot
// intercept another device's commands through its choice of name.
func (a *CommandAPI) findDevice(ctx context.Context, c target.Command) (string, error) {
	id, err := ids.ParseObject(c.Device)
	isID := err == nil && !c.Encoded && id.String() == c.Device
	if isID {
		_, err := a.request(ctx, http.MethodGet, platform.ObjectsPath+"/"+c.Device+"?withChildren=false", "", nil)
		if err == nil || answerOf(err).status == http.StatusForbidden { // the token may be allowed only to create operations
			return c.Device, nil
		}
		if answerOf(err).status != http.StatusNotFound {
			return "", err
		}
	}
	var found struct{ ManagedObject struct{ ID string } }
	text, err := a.request(ctx, http.MethodGet, platform.ExternalIDAddress(platform.Serial, c.Device), "", nil)
	if err == nil {
		err = json.Unmarshal(text, &found)
		return found.ManagedObject.ID, err
	}
	if answerOf(err).status == http.StatusNotFound {
		err = api.Refuse(api.ErrNotFound, "No device has the ID or endpoint name %.100q.", c.Device)
	}
	return "", err
}
