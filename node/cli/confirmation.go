package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"dormouse/codec/platform"
	"dormouse/node/client"
)

// sendConfirmed sends a request with the codes of --confirm. If the node rejects it for a further harmful effect, and the
// user accepts its plan at the terminal, it repeats the request with the plan's token.
func (a *nodeAPI) sendConfirmed(request *http.Request, send func(*http.Request) (*http.Response, error)) (*http.Response, error) {
	request.Header.Add(platform.ConfirmHeader, platform.OnlyExplicit)
	for _, code := range a.confirmed {
		request.Header.Add(platform.ConfirmHeader, code)
	}
	hasBody := request.Body != nil && request.Body != http.NoBody
	canAsk := a.askUser != nil && (!hasBody || request.GetBody != nil)
	for {
		response, err := send(request)
		if err != nil || !canAsk {
			return response, err
		}
		plan := peekAtPlan(response)
		if plan == nil {
			return response, nil
		}
		if !a.askUser(plan) {
			return nil, declinedError{plan}
		}
		request = request.Clone(request.Context())
		request.Header.Add(platform.ConfirmHeader, plan.Confirmation())
		if hasBody {
			request.Body, err = request.GetBody()
		}
		if err != nil {
			return nil, err
		}
	}
}

// requireConsent returns an error unless --confirm or the user at the terminal accepts an effect that the command itself causes.
func (a *nodeAPI) requireConsent(effect platform.Effect) error {
	if a.isConfirmed(effect) {
		return nil
	}
	return a.askToAccept(&platform.Plan{Effects: []platform.Effect{effect}})
}

// isConfirmed reports whether --confirm accepts an effect.
func (a *nodeAPI) isConfirmed(effect platform.Effect) bool {
	return slices.Contains(strings.Fields(strings.ReplaceAll(strings.Join(a.confirmed, ","), ",", " ")), effect.Code)
}

// askToAccept returns an error unless there is a terminal, and its user accepts the plan.
func (a *nodeAPI) askToAccept(plan *platform.Plan) error {
	if a.askUser == nil {
		return errUnconfirmed(plan)
	}
	if !a.askUser(plan) {
		return declinedError{plan}
	}
	return nil
}

// declinedError says that the user has answered no. It does not repeat the plan, which is still on the screen.
type declinedError struct{ plan *platform.Plan }

func (e declinedError) Error() string {
	if len(e.plan.Effects) == 0 {
		return "You have declined the change."
	}
	return fmt.Sprintf("You have declined the change. To go ahead without the question, %v %s",
		errNotConfirmed, printable(platform.ConfirmationOf(e.plan.Effects)))
}

// Unwrap lets callers treat the error like the node's rejection.
func (declinedError) Unwrap() []error {
	return []error{errNotConfirmed, &client.Error{Status: http.StatusConflict}}
}

// peekAtPlan returns the plan that a response asks to confirm, or nil. The body can still be read afterwards.
func peekAtPlan(response *http.Response) *platform.Plan {
	if response.StatusCode != http.StatusConflict {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection)) // the status is enough if this fails
	response.Body.Close()
	response.Body = io.NopCloser(bytes.NewReader(body))
	return platform.ParsePlan(body)
}

// askAboutEffects returns the function that asks the user to accept a plan, or nil if there is no terminal.
func (s System) askAboutEffects() func(*platform.Plan) bool {
	if _, isTerminal := s.terminal(); !isTerminal {
		return nil
	}
	var mu sync.Mutex // a command may send requests concurrently
	return func(plan *platform.Plan) bool {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(s.Err, "%s\nGo ahead? [y/N] ", describeEffects(plan, "\n"))
		line, _ := readLine(s.In) // the end of the input means no
		answer := strings.ToLower(strings.TrimSpace(string(line)))
		return answer == "y" || answer == "yes"
	}
}

// errNotConfirmed is in the chain of the errors of errUnconfirmed.
var errNotConfirmed = errors.New("repeat the command with --confirm")

// errUnconfirmed describes a plan, and names the flag that accepts its effects.
func errUnconfirmed(plan *platform.Plan) error {
	confirmation := platform.ConfirmationOf(plan.Effects)
	if plan.IsChanged {
		confirmation = plan.Token
	}
	return fmt.Errorf("%s To go ahead, %w %s", describeEffects(plan, " "), errNotConfirmed, printable(confirmation))
}

// describeEffects returns the paragraphs of a plan, with the separator between them.
func describeEffects(plan *platform.Plan, separator string) string {
	paragraphs := plan.Paragraphs()
	for i, text := range paragraphs {
		paragraphs[i] = printable(text)
	}
	return strings.Join(paragraphs, separator)
}
