package dataout

import (
	"cmp"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"dormouse/node/client"
	"dormouse/node/ui/web"
)

// storedFields returns the initial values of the form: those of the stored subscription, or the defaults for
// a new one.
func (d *subscriptionDraft) storedFields() url.Values {
	s := d.stored
	if s == nil {
		return url.Values{"kinds": {"measurements", "alarms"}}
	}
	fields := url.Values{"kinds": s.Kinds, "filter": {s.Filter}, "selection": {s.Selection}, "attributes": {strings.Join(s.Attributes, ", ")}}
	if s.IncludeUnknown {
		fields.Set("includeUnknown", "true")
	}
	if s.RateLimit > 0 {
		fields.Set("rateLimit", strconv.Itoa(s.RateLimit))
	}
	for _, name := range d.form.fieldNames() {
		fields.Set(name, web.FieldText(s.Target[name]))
	}
	return fields
}

// fieldError returns an error about a form field, in the format that the API uses for such errors.
func fieldError(name string, reason any) error { return web.InvalidField(name, "%v.", reason) }

// target builds the target from the form. The API replaces a target as a whole, so the result starts as a
// copy of the stored target. Options that the form lacks, or that the user has not changed, are preserved
// exactly. Empty secrets are omitted, which makes the API keep the stored secrets.
func (d *subscriptionDraft) target() (map[string]any, error) {
	target := map[string]any{"type": d.form.Type}
	if d.stored != nil {
		maps.Copy(target, d.stored.Target)
	}
	for _, name := range d.form.fieldNames() {
		field := d.form.field(name)
		text := web.NormalizeText(d.typed.Get(name))
		if name == "password" {
			text = d.typed.Get(name) // spaces may be part of it
		}
		switch {
		case text == "" && field.Type == "headers" && d.typed.Has("remove-"+name):
			target[name] = map[string]string{}
		case text == web.NormalizeText(web.FieldText(target[name])):
		case text == "":
			delete(target, name)
		default:
			value, err := parseField(&field, text)
			if err != nil {
				return nil, fieldError(name, err)
			}
			target[name] = value
		}
	}
	return target, nil
}

// subscriptionBody is the request that changes a subscription or, with a name, creates one.
type subscriptionBody struct {
	Name string `json:"name,omitempty"`
	client.SubscriptionChange
}

// body builds the body that creates or changes the subscription.
func (d *subscriptionDraft) body() (body subscriptionBody, err error) {
	body.Kinds = d.typed["kinds"]
	if d.stored == nil {
		body.Name = d.name()
	}
	body.Target, err = d.target()
	if err != nil {
		return body, err
	}
	filter := web.NormalizeText(d.typed.Get("filter"))
	if filter != web.NormalizeText(d.storedFields().Get("filter")) {
		body.Filter = &filter
	}
	d.addChoice(&body.SubscriptionChange)
	if d.isMail() {
		body.Kinds = []string{"alarms"}
		return body, nil
	}
	if len(body.Kinds) == 0 {
		return body, fieldError("kinds", "choose at least one kind of data")
	}
	if text := web.NormalizeText(d.typed.Get("rateLimit")); text != d.storedFields().Get("rateLimit") {
		limit, err := web.ParseWhole[int](cmp.Or(text, "0"))
		if err != nil {
			return body, fieldError("rateLimit", err)
		}
		body.RateLimit = &limit
	}
	return body, nil
}

// addChoice adds the selection and the attributes to a change. It also adds an unchanged selection, because saving that restarts
// a subscription whose group has been created again.
func (d *subscriptionDraft) addChoice(c *client.SubscriptionChange) {
	stored := cmp.Or(d.stored, new(client.Subscription))
	selection := web.NormalizeText(d.typed.Get("selection"))
	if selection != "" || stored.Selection != "" {
		c.Selection = new(cmp.Or(selection, "*"))
	}
	includeUnknown := d.typed.Get("includeUnknown") != ""
	if includeUnknown != stored.IncludeUnknown {
		c.IncludeUnknown = &includeUnknown
	}
	names := strings.Fields(strings.ReplaceAll(d.typed.Get("attributes"), ",", " "))
	if !slices.Equal(names, stored.Attributes) {
		c.Attributes = &names
	}
}

func (d *subscriptionDraft) name() string {
	if d.stored != nil {
		return d.stored.Name
	}
	return strings.TrimSpace(d.typed.Get("name"))
}

// checkNewName rejects a name that cannot be part of a URL path, or that is already in use. If the name were
// in use, the API would test the new target with the secrets of the existing subscription.
func checkNewName(v *web.Visit, name string) error {
	if strings.Trim(name, ".") == "" || strings.Contains(name, "/") {
		return fieldError("name", "enter a valid name, such as plant-2")
	}
	switch err := v.Get(subscriptionPath(name), nil, nil); {
	case err == nil:
		return fieldError("name", "another subscription already has this name")
	case !web.IsNotFound(err):
		return err
	}
	return nil
}

// postedDraft returns the posted subscription form, and the request body that would save it.
func postedDraft(v *web.Visit) (d *subscriptionDraft, body subscriptionBody, err error) {
	d, err = readSubscriptionDraft(v)
	if err == nil && d.stored == nil {
		err = checkNewName(v, d.name())
	}
	if err == nil {
		body, err = d.body()
	}
	return d, body, err
}

func trySubscription(v *web.Visit) (string, error) {
	d, body, err := postedDraft(v)
	if err != nil {
		return "", err
	}
	return "", testTarget(v, d.name(), body.Target)
}

// saveSubscription adds or changes a subscription. If the node has generated a secret, the secret is shown
// directly in the response to the form, because a redirect would have to put it into a URL.
func saveSubscription(v *web.Visit) (string, error) {
	d, body, err := postedDraft(v)
	if err != nil {
		return "", err
	}
	method := http.MethodPost
	path := subscriptionsPath
	next := subscriptionAddress(d.name())
	if d.stored != nil {
		method = http.MethodPut
		path = subscriptionPath(d.name())
	}
	if web.WantsCommand(v) {
		hideSecrets(body.Target)
		v.Command = web.CurlCommand(v, method, path, body)
		return "", web.ErrShowFormAgain
	}
	var saved client.Subscription
	if err := v.Do(method, path, body, &saved); err != nil {
		return "", err
	}
	v.Warnings = saved.Warnings
	v.Secret = web.FieldText(saved.Target["secret"])
	if v.Secret != "" {
		return "", web.ErrShowFormAgain
	}
	return next, nil
}

// hideSecrets replaces the secrets of a target by dots.
func hideSecrets(target map[string]any) {
	for name, value := range target {
		if headers, is := value.(map[string]string); is {
			for header := range headers {
				headers[header] = "..."
			}
		} else if subscriptionFields[name].Secret {
			target[name] = "..."
		}
	}
}
