package wakeup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"

	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/node/service/dataout/target"
)

// providerCall is the HTTP request that wakes one device.
type providerCall struct {
	target.Call
	success string // Webhook.Success
	grant   *grant // nil if the request needs no access token
}

// send makes a call that has been counted, and returns its outcome without a time.
func (s *Service) send(ctx context.Context, c *providerCall) platform.Wake {
	if c.grant == nil {
		outcome, _ := s.sendOnce(ctx, c)
		return outcome
	}
	outcome, wasStale := s.sendWithToken(ctx, c)
	if wasStale {
		outcome, _ = s.sendWithToken(ctx, c)
	}
	return outcome
}

// sendWithToken adds an access token to the call. The result wasStale reports that the provider has not accepted a token
// that was kept from an earlier call. It has then sent no SMS, so the call may be repeated with a new token.
func (s *Service) sendWithToken(ctx context.Context, c *providerCall) (outcome platform.Wake, wasStale bool) {
	token, isReused, err := s.tokens.get(ctx, c.grant)
	if err != nil {
		return unsuccessful(platform.WakeFailed, err.Error()), false
	}
	authorized := *c
	authorized.Server.Headers = map[string]string{"Authorization": "Bearer " + token}
	maps.Copy(authorized.Server.Headers, c.Server.Headers)
	secret := waking.Values{Secrets: map[string]string{"token": token}}
	authorized.Confidential = slices.Concat(c.Confidential, secret.Confidential())
	outcome, status := s.sendOnce(ctx, &authorized)
	if status == http.StatusUnauthorized || status == http.StatusForbidden {
		s.tokens.discard(c.grant, token)
	}
	return outcome, isReused && status == http.StatusUnauthorized
}

// sendOnce sends one request. The status is 0 if there was no response.
func (s *Service) sendOnce(ctx context.Context, c *providerCall) (outcome platform.Wake, status int) {
	ctx, cancel := context.WithTimeout(ctx, waking.CallTimeout)
	defer cancel()
	response, err := c.Send(ctx, s.o.Guard)
	_, isUnknown := errors.AsType[*target.UnknownOutcomeError](err)
	switch {
	case isUnknown:
		return unsuccessful(platform.WakeUnknown, err.Error()), 0
	case err != nil:
		return unsuccessful(platform.WakeFailed, err.Error()), 0
	}
	return c.outcomeOf(response), response.Status
}

func (c *providerCall) outcomeOf(r target.Response) platform.Wake {
	state, objection := platform.WakeFailed, ""
	switch {
	case r.Status == http.StatusBadGateway, r.Status == http.StatusGatewayTimeout: // a proxy may have passed the request on
		state = platform.WakeUnknown
	case r.Status/100 == 3:
		objection = "redirects are not followed, so enter the final URL"
	case r.Status/100 == 2:
		objection = waking.Objection(c.success, r.Body, c.Excerpt)
		if r.IsPartial && (objection == "") == (c.success == "") { // the missing part could have decided otherwise
			state, objection = platform.WakeUnknown, "its response was cut off or is too long"
		}
		if objection == "" {
			return platform.Wake{State: platform.WakeAccepted, Response: excerptOf(&c.Call, r.Body)}
		}
	}
	return unsuccessful(state, "the webhook responded with "+describeResponse(&c.Call, r.Status, objection, r.Body))
}

func unsuccessful(state platform.WakeState, reason string) platform.Wake {
	return platform.Wake{State: state, Reason: strings.TrimSuffix(reason, ".")}
}

// describeResponse returns a text such as "429 Too Many Requests: slow down". The objection and the body may be empty.
func describeResponse(c *target.Call, status int, objection, body string) string {
	text := strings.TrimSpace(fmt.Sprint(status, " ", http.StatusText(status)))
	if objection != "" {
		text += ", but " + objection
	}
	if excerpt := excerptOf(c, body); excerpt != "" {
		text += ": " + excerpt
	}
	return text
}

// excerptOf returns the beginning of a body without secrets. The known secrets go first, because hiding a field that holds
// only a part of one would keep the rest from being recognized.
func excerptOf(c *target.Call, body string) string {
	return waking.HideCredentials(c.Excerpt(waking.Compact(body)))
}
