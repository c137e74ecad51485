package cli

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync"

	"dormouse/codec/platform"
)

// sendConfirmed sends a request with the codes of --confirm. If the node rejects it for a further harmful effect, and the
// user accepts that effect at the terminal, it repeats the request. That consent covers only this request.
func (a *nodeAPI) sendConfirmed(request *http.Request, send func(*http.Request) (*http.Response, error)) (*http.Response, error) {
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
		effects := peekAtEffects(response)
		if len(effects) == 0 || !a.askUser(effects) {
			return response, nil
		}
		request = request.Clone(request.Context())
		request.Header.Add(platform.ConfirmHeader, platform.ConfirmationOf(effects))
		if hasBody {
			request.Body, err = request.GetBody()
		}
		if err != nil {
			return nil, err
		}
	}
}

// peekAtEffects returns the unconfirmed effects that a response lists. The body can still be read afterwards.
func peekAtEffects(response *http.Response) []platform.Effect {
	if response.StatusCode != http.StatusConflict {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(response.Body, platform.MaxCollection)) // the status is enough if this fails
	response.Body.Close()
	response.Body = io.NopCloser(bytes.NewReader(body))
	return platform.ParseUnconfirmed(body)
}

// askAboutEffects returns the function that asks the user to accept effects, or nil if there is no terminal.
func (s System) askAboutEffects() func([]platform.Effect) bool {
	if _, isTerminal := s.terminal(); !isTerminal {
		return nil
	}
	var mu sync.Mutex // a command may send requests concurrently
	return func(effects []platform.Effect) bool {
		mu.Lock()
		defer mu.Unlock()
		fmt.Fprintf(s.Err, "%s\nGo ahead? [y/N] ", describeEffects(effects))
		line, _ := readLine(s.In) // the end of the input means no
		answer := strings.ToLower(strings.TrimSpace(string(line)))
		return answer == "y" || answer == "yes"
	}
}

// errNotConfirmed is in the chain of the errors of errUnconfirmed.
var errNotConfirmed = errors.New("repeat the command with --confirm")

// errUnconfirmed describes effects, and names the flag that accepts them.
func errUnconfirmed(effects []platform.Effect) error {
	return fmt.Errorf("%s To go ahead, %w %s", describeEffects(effects), errNotConfirmed, printable(platform.ConfirmationOf(effects)))
}

func describeEffects(effects []platform.Effect) string {
	var messages []string
	for _, effect := range effects {
		messages = append(messages, printable(effect.Message))
	}
	return strings.Join(messages, " ")
}
