package wakeup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"maps"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"dormouse/actors/operations"
	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/domain/waking"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/system"
	"dormouse/node/service/dataout/target"
)

// KindName is the name of the kind of definition that holds a tenant's webhook.
const KindName = "waking"

// definitionName is the name of a tenant's only definition of that kind.
const definitionName = "webhook"

const maxPerDevice, maxPerDay, maxSecret = 1000, 1_000_000, 4000

// record is the stored form of a webhook.
type record struct {
	Webhook
	IsRestored bool   `json:"restored,omitempty"` // a restore has paused it
	Sealed     []byte `json:"sealed,omitempty"`   // the secrets by name, as encrypted JSON
}

var kind = system.NewKind[record](KindName, access.TenantAdmin, 1, nil).Showing(func(r *record) any {
	return struct {
		Webhook
		SecretsVersion string `json:"secretsVersion"`
	}{r.Webhook, api.SecretsVersion(r.Sealed)}
}).WithSealedFields(sealedFields).PausedByRestore(system.Pause{
	Counter: "wakingPaused", Summary: "Waking devices: paused in %s; you can continue it with dormouse waking resume",
}, (*record).pauseAfterRestore)

// load returns a tenant's webhook. If the tenant has none, the revision is 0 and the record has the defaults.
func (s *Service) load(tenant string) (system.Defined[record], error) {
	d, found, err := kind.Get(s.o.Group, tenant, definitionName)
	if !found {
		d.Record.Webhook = NewWebhook()
	}
	return d, err
}

// whyOff returns why the webhook makes no calls, or "" if it does.
func (r *record) whyOff() string {
	switch {
	case r.URL == "":
		return "the tenant has no webhook for waking"
	case r.IsRestored:
		return "waking has been paused since the server was restored from a backup"
	case r.Paused:
		return "waking is paused"
	}
	return ""
}

// Get returns a tenant's webhook with today's number of calls.
func (s *Service) Get(tenant string) (Settings, error) {
	d, err := s.load(tenant)
	if err != nil {
		return Settings{}, err
	}
	return s.show(tenant, &d.Record)
}

func (s *Service) show(tenant string, r *record) (Settings, error) {
	count, err := readCount(s.o.Group, tenant)
	status := Status{State: On, SecretNames: r.NeededSecrets(), CallsToday: count.On(s.today())}
	if status.CallsToday > 0 && count.Failed > 0 {
		status.FailedToday = count.Failed
		status.Failures = count.Failures
		status.LastFailure = operations.FormatTime(count.LastFailure.Time) + ": " + count.LastFailure.Reason
	}
	if r.UsesTrigger() && r.Sender == "" {
		status.Warnings = []string{warnOfNoSender}
	}
	if r.URL == "" {
		status.State = Off
	} else if r.Paused {
		status.State = Paused
		status.PauseReason = r.whyOff()
	}
	return Settings{r.Webhook, status, api.SecretsVersion(r.Sealed)}, err
}

const warnOfNoSender = "The webhook sends an LwM2M trigger, but has no sender. Bootstrap therefore keeps the SMS number that a device has " +
	"for its server (/0/x/9), but cannot write one. A device without that number may ignore the trigger. Set sender to the number from which the provider sends the SMS."

// SMSSender returns the MSISDN from which a tenant, given by its stored name, wakes its devices, or "" if it is not known.
// It also reports whether the tenant's webhook sends an LwM2M trigger.
func (s *Service) SMSSender(tenant string) (number string, sendsTrigger bool, err error) {
	d, err := s.load(access.Named(tenant))
	return strings.TrimPrefix(d.Record.Sender, "+"), d.Record.UsesTrigger(), err
}

// Update creates or changes the webhook of the user's tenant.
func (s *Service) Update(ctx context.Context, by *access.Principal, c Change) (Settings, error) {
	d, err := s.load(by.Tenant)
	if err != nil {
		return Settings{}, err
	}
	changed, err := s.change(by.Tenant, &d.Record, &c)
	if err != nil {
		return Settings{}, err
	}
	edit := kind.Storing(definitionName, changed, d.Revision)
	if d.Revision == 0 {
		edit = kind.Creating(definitionName, changed)
	}
	if _, err := s.o.Group.Define(ctx, by, edit); err != nil {
		return Settings{}, err
	}
	return s.show(by.Tenant, &changed)
}

// CheckSave returns what Update would store, without storing it.
func (s *Service) CheckSave(_ context.Context, by *access.Principal, _ string, c Change) (api.ConfigResult, error) {
	d, err := s.load(by.Tenant)
	if err != nil {
		return api.ConfigResult{}, err
	}
	changed, err := s.change(by.Tenant, &d.Record, &c)
	if err != nil {
		return api.ConfigResult{}, err
	}
	shown, err := s.show(by.Tenant, &changed)
	return api.ConfigResult{Item: platform.Encode(shown), SecretsDiffer: !slices.Equal(changed.Sealed, d.Record.Sealed)}, err
}

// Remove removes the webhook of the user's tenant. Today's calls still count if the tenant adds another.
func (s *Service) Remove(ctx context.Context, by *access.Principal) error {
	err := kind.Remove(ctx, s.o.Group, by, definitionName, 0)
	if errors.Is(err, api.ErrNotFound) {
		return api.Refuse(api.ErrNotFound, "The tenant has no webhook for waking.")
	}
	return err
}

// change validates a change, and returns the resulting record.
func (s *Service) change(tenant string, old *record, c *Change) (record, error) {
	r := record{Webhook: c.applyTo(old.Webhook)}
	r.IsRestored = old.IsRestored && r.Paused
	if err := s.check(&r.Webhook); err != nil {
		return r, asRefusal(err)
	}
	stored, openErr := s.openSecrets(tenant, old)
	if openErr != nil && r.Paused && r.sendsLike(&old.Webhook) && len(c.Secrets) == 0 { // pausing must always work
		r.Sealed = old.Sealed
		return r, nil
	}
	secrets, err := completeSecrets(&r.Webhook, c.Secrets, &old.Webhook, stored)
	switch {
	case err != nil || len(secrets) == 0:
	case maps.Equal(secrets, stored) && s.env.Seal.Current(old.Sealed):
		r.Sealed = old.Sealed // unchanged secrets keep their version
	default:
		r.Sealed = s.sealSecrets(tenant, secrets)
	}
	return r, err
}

// msisdn matches a telephone number in the international form of E.164, or a short code.
var msisdn = regexp.MustCompile(`^\+?[0-9]{3,15}$`)

// check validates a webhook by the rules for templates, and by those for the servers of subscriptions.
func (s *Service) check(w *Webhook) error {
	switch {
	case w.PerDevice < 1 || w.PerDevice > maxPerDevice:
		return api.RefuseField(api.ErrUnprocessable, "perDevice", "must be from 1 to %d.", maxPerDevice)
	case w.PerDay < 1 || w.PerDay > maxPerDay:
		return api.RefuseField(api.ErrUnprocessable, "perDay", "must be from 1 to %d.", maxPerDay)
	case (w.Sender != "" || w.UsesSender()) && !msisdn.MatchString(w.Sender):
		return api.RefuseField(api.ErrUnprocessable, "sender", "must have 3 to 15 digits after an optional plus sign, such as +491710000000.")
	}
	if err := cmp.Or(w.Check(), w.CheckWith(&w.Template), waking.CheckSuccess(w.Success)); err != nil {
		return err
	}
	sample, err := w.Fill(new(waking.Values))
	if err != nil {
		return err
	}
	err = s.checkServer(w, "url", serverAt(sample.URL, w.CA, sample.Headers))
	if err == nil && w.TokenURL != "" {
		err = s.checkServer(w, "tokenUrl", serverAt(w.TokenURL, w.CA, nil))
	}
	if err == nil && (w.TokenURL != "" || w.Success != "" || w.Sender != "") {
		err = format.Require(s.o.Group.FormatLevel(), format.Ninth, "use tokenUrl, success or sender in the webhook for waking")
	}
	return err
}

// checkServer validates a server to which the webhook sends requests, and whose URL is in the given field.
func (s *Service) checkServer(w *Webhook, field string, server target.Config) error {
	if server.IsUnencryptedByDefault() && len(w.NeededSecrets()) > 0 && !w.AllowUnencrypted {
		return api.RefuseField(api.ErrUnprocessable, field, "must begin with https://, because the request has secrets; to send them unencrypted, set %s.", platform.Field("allowUnencrypted"))
	}
	err := server.Check(s.o.Guard)
	if wrong, ok := errors.AsType[*target.FieldError](err); ok && wrong.Field == "url" {
		wrong.Field = field
	}
	return err
}

// sendsLike reports whether the webhook has the same URLs, headers and body as another one, and trusts the same CAs.
func (w *Webhook) sendsLike(old *Webhook) bool {
	return w.URL == old.URL && w.TokenURL == old.TokenURL && w.CA == old.CA && w.Body == old.Body && maps.Equal(w.Headers, old.Headers)
}

// serverAt returns the receiver of a request.
func serverAt(url, ca string, headers map[string]string) target.Config {
	return target.Config{Type: "webhook", URL: url, CA: ca, Secrets: target.Secrets{Headers: headers}}
}

func asRefusal(err error) error {
	if wrong, ok := errors.AsType[*platform.InvalidField](err); ok {
		return api.RefuseField(api.ErrUnprocessable, wrong.Field, "%s.", wrong.Reason)
	}
	return err
}

// completeSecrets returns the secrets that a webhook names. It takes those that the user has not entered from the old
// webhook, unless they would go to another receiver or to another place in the request. As with subscriptions, the whole URL
// identifies the receiver.
func completeSecrets(w *Webhook, entered map[string]string, old *Webhook, stored map[string]string) (map[string]string, error) {
	refuse := func(format string, args ...any) error {
		return api.RefuseField(api.ErrUnprocessable, "secrets", format, args...)
	}
	secrets := map[string]string{}
	for _, name := range w.NeededSecrets() {
		value, isEntered := entered[name]
		switch {
		case isEntered && (value == "" || len(value) > maxSecret || strings.ContainsFunc(value, unicode.IsControl)):
			return nil, api.RefuseField(api.ErrUnprocessable, "secrets", "%s must have 1 to %d bytes, and no control characters.", name, maxSecret)
		case isEntered:
			secrets[name] = value
		case stored[name] == "":
			return nil, refuse("the webhook needs the secret %s, which must be entered.", name)
		case w.URL != old.URL || w.CA != old.CA:
			return nil, refuse("%s must be entered again because the URL or the CA has changed, and stored secrets are never sent to a different server.", name)
		case name == waking.ClientSecret && w.TokenURL != old.TokenURL:
			return nil, refuse("%s must be entered again because %s has changed, and stored secrets are never sent to a different server.", name, platform.Field("tokenUrl"))
		case !w.UsesSecretLike(&old.Template, name):
			return nil, refuse("%s must be entered again because a header or body that names it has changed, and the provider could then reveal it.", name)
		default:
			secrets[name] = stored[name]
		}
	}
	for name := range entered {
		if secrets[name] == "" {
			return nil, api.RefuseField(api.ErrUnprocessable, "secrets", "one of them is not named in the template, as in {{secret.token}}.")
		}
	}
	return secrets, nil
}

// associatedData ensures that a tenant's secrets cannot be decrypted as those of anything else.
func associatedData(tenant string) []byte { return []byte("waking\x00" + tenant) }

func (s *Service) sealSecrets(tenant string, secrets map[string]string) []byte {
	return s.env.Seal.Seal(nil, platform.Encode(secrets), associatedData(tenant))
}

var errUnreadableSecrets = errors.New("the webhook's secrets cannot be decrypted with this node's seal keys")

func (s *Service) openSecrets(tenant string, r *record) (secrets map[string]string, err error) {
	if r.Sealed == nil {
		return nil, nil
	}
	text, err := s.env.Seal.Open(nil, r.Sealed, associatedData(tenant))
	if err != nil || json.Unmarshal(text, &secrets) != nil {
		return nil, errUnreadableSecrets
	}
	return secrets, nil
}

func sealedFields(tenant string, d *system.Defined[record]) []system.SealedField {
	return []system.SealedField{{Value: &d.Record.Sealed, Place: associatedData(tenant)}}
}

func (r *record) pauseAfterRestore() bool {
	wasOn := !r.Paused
	r.Paused = true
	r.IsRestored = true
	return wasOn
}
