// Package commands turns messages from an MQTT broker into operations.
//
// Each command goes through the API's own handler under an API token, so it has that token's
// permissions and its tenant's quotas. Its requestId is the Idempotency-Key, so a command that the
// broker delivers twice runs once. The package keeps no queue: the broker does.
package commands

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

	"dormouse/actors/access"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/timing"
	"dormouse/node/backend"
	"dormouse/node/internal/dataout/feed"
	"dormouse/node/internal/dataout/target"
)

// TypeRefused is the type of the message that says why a command was not carried out.
const TypeRefused = "dormouse.command.refused"

const (
	maxCommand   = 64 << 10 // bytes
	maxRequestID = 255      // bytes, as of an Idempotency-Key
	firstRetry   = 100 * time.Millisecond
	maxRetry     = 2 * time.Second
	// maxFaults is how often a command may get status 500. Then it is refused, as it may be the cause.
	maxFaults = 5
)

// API is the node's API inside the process.
type API struct {
	Handler http.Handler
	// Login returns who acts under an API token, in that user's own tenant.
	Login func(access.Secret) (access.Principal, error)
	// Admit counts a request against its tenant's rate.
	Admit func(*access.Principal) error
}

// Authorize returns who acts under a token, or a sentence that says why it cannot create
// operations in a tenant.
func (a *API) Authorize(tenant, token string) (access.Principal, error) {
	p, err := a.Login(access.Secret(token))
	switch {
	case errors.Is(err, access.ErrUnauthorized) || err == nil && p.Home != tenant:
		return p, errors.New("it is no valid API token of this tenant: it may be revoked or expired")
	case err == nil && !p.Permissions.Has(access.OperationCreate):
		return p, fmt.Errorf("it may not send commands to devices: that needs the permission %s", access.OperationCreate)
	}
	return p, err
}

// Submitter creates the operations of one subscription.
type Submitter struct {
	API    *API
	Tenant string // as the API names it
	Token  string
	Source string // of the refusals, as in feed.Message
	// Delayed gets the reason each time that a command has to be tried again.
	Delayed func(reason string)
}

// refusal is the data of a message of TypeRefused.
type refusal struct {
	RequestID string `json:"requestId,omitempty"`
	Status    int    `json:"status"` // as in HTTP
	Message   string `json:"message"`
}

// CheckToken returns an error unless the token can still create operations.
func (s *Submitter) CheckToken() error {
	_, err := s.authorize()
	return err
}

func (s *Submitter) authorize() (access.Principal, error) {
	p, err := s.API.Authorize(s.Tenant, s.Token)
	if err != nil {
		err = fmt.Errorf("commandToken: %w", err)
	}
	return p, err
}

// Submit returns nil and nil when the command's operation is committed, or else the message that
// refuses it. While the cluster is busy it tries again. With an error, nothing is decided: ctx has
// ended, or the token is no longer valid.
func (s *Submitter) Submit(ctx context.Context, c target.Command) (*feed.Message, error) {
	body, requestID, invalid := parseCommand(c)
	faults := 0
	for pause := firstRetry; ; pause = min(2*pause, maxRetry) {
		p, err := s.authorize()
		if err != nil {
			return nil, err
		}
		if err = invalid; err == nil {
			if err = s.API.Admit(&p); err == nil {
				err = s.API.createOperation(backend.As(ctx, &p), c, body, requestID)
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

// parseCommand returns the members of a command. It also returns the requestId with most errors,
// so that the sender can tell which command is refused.
func parseCommand(c target.Command) (body platform.Fragments, requestID string, err error) {
	if body, err = platform.ParseFragments(c.Payload); err != nil {
		return nil, "", err
	}
	requestID, _ = body.Text("requestId") // any other type gives ""
	if requestID == "" || len(requestID) > maxRequestID || strings.ContainsFunc(requestID, func(r rune) bool { return !unicode.IsPrint(r) || r == unicode.ReplacementChar }) {
		return nil, "", backend.Refuse(backend.ErrUnprocessable, "requestId must be a printable text of 1 to %d bytes, and another one for each command.", maxRequestID)
	}
	switch {
	case len(c.Payload) > maxCommand:
		err = backend.Refuse(backend.ErrTooLarge, "A command has at most %d bytes.", maxCommand)
	case c.Retained:
		err = backend.Refuse(backend.ErrBadRequest, "A retained message is no command: publish it without retain.")
	case len(body.Without("id", "status", "specversion")) < len(body):
		// A bridge of MQTT 3.1.1 drops the properties by which our own messages are recognized.
		err = backend.Refuse(backend.ErrUnprocessable, "A command has no id, status or specversion: those are members of messages that go out.")
	}
	return body, requestID, err
}

func (s *Submitter) newRefusal(r refusal) *feed.Message {
	data, _ := json.Marshal(r) // cannot fail
	return &feed.Message{
		ID: "refused-" + strings.ToLower(rand.Text()[:16]), Source: s.Source, Tenant: s.Tenant, Type: TypeRefused,
		Time: time.Now().Truncate(time.Millisecond), Data: data,
	}
}

// createOperation posts a command for the device of its topic.
func (a *API) createOperation(ctx context.Context, c target.Command, body platform.Fragments, requestID string) error {
	device, err := a.findDevice(ctx, c)
	if err != nil {
		return err
	}
	if named, _ := body.Text("deviceId"); body.Get("deviceId") != nil && named != device {
		return backend.Refuse(backend.ErrUnprocessable, "deviceId must be left out, or be %q, the device of the topic.", device)
	}
	_, err = a.request(ctx, http.MethodPost, platform.OperationsPath, requestID, body.With("deviceId", json.RawMessage(strconv.Quote(device))).Append(nil))
	return err
}

// findDevice returns the ID of the device that a topic names. An ID comes before an endpoint of the
// same digits. So no device can draw another's commands to itself by its name.
func (a *API) findDevice(ctx context.Context, c target.Command) (string, error) {
	id, err := ids.ParseObject(c.Device)
	isID := err == nil && !c.Encoded && id.String() == c.Device
	if isID {
		_, err := a.request(ctx, http.MethodGet, platform.ObjectsPath+"/"+c.Device+"?withChildren=false", "", nil)
		if err == nil || answerOf(err).status == http.StatusForbidden { // a token that may only create operations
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
		err = backend.Refuse(backend.ErrNotFound, "No device has the ID or the endpoint %.100q.", c.Device)
	}
	return "", err
}
