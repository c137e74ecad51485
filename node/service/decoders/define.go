package decoders

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"dormouse/actors/decoding"
	"dormouse/codec/ids"
	"dormouse/codec/platform"
	"dormouse/internal/domain/decoder"
	"dormouse/internal/util/human"
	"dormouse/node/api"
	"dormouse/node/api/access"
	"dormouse/node/core/outbound"
	"dormouse/node/core/system"
)

// These are the limits and defaults for decoder definitions.
const (
	maxDecoders    = 100 // per tenant
	maxName        = 64  // bytes
	maxURL         = 2000
	maxSecret      = 500
	defaultTimeout = 10 * time.Second
	minTimeout     = 100 * time.Millisecond
	maxTimeout     = time.Minute
)

// record is the stored definition of a decoder (docs/formats/decoders.md).
type record struct {
	URL     string `json:"url"`
	Timeout int64  `json:"timeout"`          // milliseconds
	Secret  []byte `json:"secret,omitempty"` // encrypted
	// Authorization is the encrypted value of the HTTP Authorization header.
	Authorization []byte `json:"authorization,omitempty"`
	// Inside defines a script or a built-in decoder, and replaces all fields above. It is nil for an
	// HTTP service.
	Inside *insideRecord `json:"inside,omitempty"`
}

// auditView returns the summary of a decoder's definition that appears in the audit log. The summary
// omits secrets, and shows only the hash of a script.
func (r *record) auditView() any {
	if in := r.Inside; in != nil && in.Builtin != "" {
		return map[string]any{"builtin": in.Builtin, "output": in.Output, "keepDays": in.KeepDays}
	} else if in != nil {
		return map[string]any{"script": fmt.Sprintf("SHA-256 %x", sha256.Sum256(in.Script)), "fPort": in.FPort, "output": in.Output, "keepDays": in.KeepDays}
	}
	return map[string]any{"url": r.URL, "timeout": seconds(r.Timeout), "signed": r.Secret != nil, "hasAuthorization": r.Authorization != nil}
}

func seconds(ms int64) float64 { return float64(ms) / 1000 }

func checkRecord(r *record) error {
	if _, err := decoder.Address(r.URL); err != nil && r.Inside == nil {
		return platform.Messagef("%s: %w", platform.Field("url"), err)
	}
	return nil
}

var kind = system.NewKind("decoder", access.ProtocolWrite, maxDecoders, checkRecord).Showing((*record).auditView).
	Sealing(system.RedactHTTPPath).KeptByRestore().WithSealedFields(sealedFields)

// checkName returns an error if a decoder name cannot be used as one segment of a URL path. Letters of
// any alphabet are allowed.
func checkName(name string) error {
	forbidden := func(r rune) bool { return !unicode.IsPrint(r) || r == '/' || r == unicode.ReplacementChar }
	emptyOrDots := strings.Trim(name, ".") == ""
	if emptyOrDots || name != strings.TrimSpace(name) || len(name) > maxName || strings.ContainsFunc(name, forbidden) {
		return rejectField("name", "%.80q is not valid: it must be 1 to %d bytes of text without slashes and without leading or trailing spaces.", name, maxName)
	}
	return nil
}

// secretAssociatedData returns the associated data for encrypting a decoder's secret. The associated data binds
// the ciphertext to that decoder.
func secretAssociatedData(tenant, name string) []byte {
	return []byte("decoder\x00" + tenant + "\x00" + name)
}

// findDefinition returns the tenant's decoder with the given name. If the tenant has no such decoder of its
// own, it returns the one inherited from the management tenant. The result named whose is the tenant that
// defines the returned decoder.
func (s *shared) findDefinition(tenant, name string) (d system.Defined[record], whose string, found bool, err error) {
	for _, whose = range []string{access.Named(tenant), access.Management} {
		d, found, err = kind.Get(s.o.Group, whose, name)
		if err != nil || found {
			return d, whose, found, err
		}
	}
	return d, whose, false, nil
}

func noDecoder(name string) error {
	return api.Refuse(api.ErrNotFound, "There is no decoder %.80q.", name)
}

// Names returns the names of all payload decoders that a tenant may use, including those inherited from the
// management tenant. The tenant name must be in the form used in stored records (see access.Stored).
func (s *Service) Names(tenant string) (list []string, err error) {
	all, err := s.Decoders(access.Named(tenant))
	for _, d := range all {
		list = append(list, d.Name)
	}
	return list, err
}

// Decoders implements api.Decoders. It returns the tenant's own and inherited decoders, sorted by
// name.
func (s *Service) Decoders(tenant string) (list []api.Decoder, err error) {
	own, _, err := kind.All(s.o.Group, tenant, nil)
	if err != nil {
		return nil, err
	}
	for _, d := range own {
		list = append(list, presentDecoder(d, false))
	}
	if tenant != access.Management {
		inherited, _, err := kind.All(s.o.Group, access.Management, nil)
		if err != nil {
			return nil, err
		}
		for name, d := range inherited {
			if _, hidden := own[name]; !hidden {
				list = append(list, presentDecoder(d, true))
			}
		}
	}
	slices.SortFunc(list, func(a, b api.Decoder) int { return strings.Compare(a.Name, b.Name) })
	return list, nil
}

// presentDecoder converts a stored decoder definition to its API representation, without the script and
// without secrets.
func presentDecoder(d system.Defined[record], inherited bool) api.Decoder {
	shown := api.Decoder{
		Name: d.Name, Kind: api.DecoderURL, URL: d.Record.URL, Timeout: seconds(d.Record.Timeout),
		Signed: d.Record.Secret != nil, HasAuthorization: d.Record.Authorization != nil, Inherited: inherited,
	}
	if in := d.Record.Inside; in != nil {
		in.present(&shown)
	}
	return shown
}

// presentWithScript converts a stored decoder definition to its API representation, including the script.
// The script is omitted if the decoder is inherited from another tenant.
func presentWithScript(d system.Defined[record], inherited bool) api.Decoder {
	shown := presentDecoder(d, inherited)
	if in := d.Record.Inside; in != nil && !inherited {
		shown.Script = string(in.Script)
	}
	return shown
}

// Decoder implements api.Decoders. It returns one decoder with its counts of queued values and dead
// letters, summed over all shards.
func (s *Service) Decoder(ctx context.Context, tenant, name string) (api.Decoder, error) {
	d, whose, found, err := s.findDefinition(access.Stored(tenant), name)
	if err == nil && !found {
		err = noDecoder(name)
	}
	if err != nil {
		return api.Decoder{}, err
	}
	shown := presentWithScript(d, whose != tenant)
	shown.SecretsVersion = api.SecretsVersion(d.Record.Secret, d.Record.Authorization)
	shown.Waiting = new(int)
	shown.Dead = new(int)
	shown.Redecoding = new(bool)
	err = s.eachQueueState(ctx, tenant, name, func(_ ids.Shard, q queueState) {
		*shown.Waiting += q.Waiting
		*shown.Dead += q.Dead
		q.Progress.addTo(&shown)
	})
	return shown, err
}

// PlanDecoder implements api.Decoders. It plans to create a decoder if create is true, and otherwise to apply
// the change to an existing decoder of the tenant.
func (s *Service) PlanDecoder(ctx context.Context, by *access.Principal, name string, c api.DecoderChange, create bool) (plan api.Plan, put func() (api.Decoder, error), err error) {
	if err := checkName(name); err != nil {
		return plan, nil, err
	}
	d, found, err := kind.Get(s.o.Group, by.Tenant, name)
	switch {
	case err != nil:
		return plan, nil, err
	case found && create:
		return plan, nil, api.Refuse(api.ErrConflict, "There is a decoder %q already.", name)
	case !found && !create && s.checkExists(by.Tenant, name) == nil:
		return plan, nil, api.Refuse(api.ErrNotFound, "The decoder %q is inherited and cannot be changed here. To override it, "+
			"add a decoder with the same name and its own \"url\", \"script\" or \"builtin\" field.", name)
	case !found && !create:
		return plan, nil, noDecoder(name)
	}
	old := d.Record
	inForce, _, _, err := s.findDefinition(access.Stored(by.Tenant), name) // it may be inherited
	if err != nil {
		return plan, nil, err
	}
	d.Name = name
	if err := s.changeRecord(ctx, by.Tenant, &d, found, &c); err != nil {
		return plan, nil, err
	}
	change := replacement{tenant: by.Tenant, name: name, before: &inForce.Record, after: &d.Record, setsPeriod: c.KeepDays != nil}
	expiry, err := s.expiryBy(ctx, change)
	plan = planFor(name, inForce.Revision, slices.Concat(d.Record.exposure(&old), api.Expiring(expiry)))
	return plan, func() (api.Decoder, error) { return s.put(ctx, by, d, change) }, err
}

// PutWithoutHarm applies the change of [Service.PlanDecoder] at once, unless it needs consent.
func (s *Service) PutWithoutHarm(ctx context.Context, by *access.Principal, name string, c api.DecoderChange, create bool) (api.Decoder, error) {
	plan, put, err := s.PlanDecoder(ctx, by, name, c, create)
	err = cmp.Or(err, api.Consent{}.Require(plan.Effects...))
	if err != nil {
		return api.Decoder{}, err
	}
	return put()
}

// planFor returns a plan that is bound to a revision of a decoder.
func planFor(name string, revision uint64, effects []platform.Effect) api.Plan {
	return api.Plan{
		Targets:  []platform.Target{{Kind: "decoder", ID: name}},
		Versions: map[string]string{"decoder/" + name: strconv.FormatUint(revision, 10)},
		Effects:  effects,
	}
}

// put stores a definition, unless the decoder has changed since d was read.
func (s *Service) put(ctx context.Context, by *access.Principal, d system.Defined[record], change replacement) (api.Decoder, error) {
	inheritors, err := s.findInheritors(by.Tenant, d.Name)
	if err != nil {
		return api.Decoder{}, err
	}
	if _, err := s.o.Group.Define(ctx, by, kind.Storing(d.Name, d.Record, d.Revision).InheritedBy(inheritors)); err != nil {
		return api.Decoder{}, err
	}
	if change.shortensPeriod() {
		s.expiry.WakeAll()
	}
	return presentWithScript(d, false), nil
}

// changeRecord validates a change and writes it to the definition d, which is new unless found is true.
func (s *Service) changeRecord(ctx context.Context, tenant string, d *system.Defined[record], found bool, c *api.DecoderChange) error {
	switch {
	case isSet(c.URL) && (isSet(c.Script) || isSet(c.Builtin)), isSet(c.Script) && isSet(c.Builtin), !found && c.URL == nil && c.Script == nil && !isSet(c.Builtin):
		return rejectField("url", "a decoder must have exactly one of the fields \"url\", \"script\" and \"builtin\".")
	case !isSet(c.URL) && (c.Script != nil || isSet(c.Builtin) || d.Record.Inside != nil):
		return s.In(access.Stored(tenant)).applyInside(ctx, &d.Record, c)
	}
	d.Record.Inside = nil
	d.Record.Timeout = cmp.Or(d.Record.Timeout, defaultTimeout.Milliseconds())
	checkErr := checkForService(c)
	applyErr := s.applyChange(&d.Record, tenant, d.Name, c)
	return cmp.Or(checkErr, applyErr)
}

// checkForService returns an error if a change sets fields that do not apply to an HTTP decoder
// service.
func checkForService(c *api.DecoderChange) error {
	if c.FPort != nil || c.KeepDays != nil || len(c.Output) > 0 && string(c.Output) != "null" {
		return unprocessable("The fields %s, output and %s apply only to a script decoder, not to a decoder with a url.", platform.Field("fPort"), platform.Field("keepDays"))
	}
	return nil
}

// applyChange validates the fields that c sets for an HTTP decoder service and copies them to r,
// encrypting the secrets.
func (s *Service) applyChange(r *record, tenant, name string, c *api.DecoderChange) error {
	oldURL := r.URL
	if c.URL != nil {
		r.URL = strings.TrimSpace(*c.URL)
	}
	if len(r.URL) > maxURL {
		return rejectField("url", "has %d bytes, but the limit is %d.", len(r.URL), maxURL)
	}
	address, err := decoder.Address(r.URL)
	if err == nil {
		err = explainTarget(outbound.CheckURL(&s.o.Guard, address))
	}
	if err != nil {
		return rejectField("url", "%v.", err)
	}
	if raw := strings.TrimSpace(string(c.Timeout)); raw != "" && raw != "null" {
		wanted, err := parseTimeout(raw)
		if err != nil {
			return rejectField("timeout", "%v.", err)
		}
		r.Timeout = wanted.Milliseconds()
	}
	switch {
	case c.Secret == nil:
	case *c.Secret == "":
		r.Secret = nil
	case len(*c.Secret) > maxSecret:
		return rejectField("secret", "has %d bytes, but the limit is %d.", len(*c.Secret), maxSecret)
	case s.o.Env.Seal == nil:
		return errors.New("no seal key is available to encrypt the secret")
	default:
		r.Secret = s.o.Env.Seal.Seal(nil, []byte(*c.Secret), secretAssociatedData(tenant, name))
	}
	return s.changeAuthorization(r, oldURL, authorizationAssociatedData(tenant, name), c.Authorization)
}

// parseTimeout parses a decoder's timeout from JSON, given as a number of seconds or as a duration
// string such as "500ms". The timeout must be between minTimeout and maxTimeout.
func parseTimeout(raw string) (d time.Duration, err error) {
	var number float64
	var text string
	if json.Unmarshal([]byte(raw), &number) == nil && number > 0 && number < 1e6 {
		d = time.Duration(number * float64(time.Second))
	} else if json.Unmarshal([]byte(raw), &text) == nil {
		d, _ = human.ParseDuration(text)
	}
	if d < minTimeout || d > maxTimeout {
		return 0, fmt.Errorf("%.40s is not valid: it must be a number of seconds up to %d, or a duration such as \"500ms\"", raw, int(maxTimeout.Seconds()))
	}
	return d, nil
}

// PlanRemoval plans to delete a tenant's payload decoder, and implements api.Decoders. It fails if that would
// leave a resource mapping of any tenant without a decoder; an inherited decoder of the same name counts as a
// replacement. Values still queued for the decoder are deleted later by [Service.dropIfAbandoned].
func (s *Service) PlanRemoval(ctx context.Context, by *access.Principal, name string) (plan api.Plan, remove func() error, err error) {
	d, found, err := kind.Get(s.o.Group, by.Tenant, name)
	if err != nil || !found {
		return plan, nil, errors.Join(err, noDecoder(name))
	}
	if err := s.checkUnused(by.Tenant, name); err != nil {
		return plan, nil, err
	}
	discarded, expiry, err := s.removalLoss(ctx, by.Tenant, name)
	plan = planFor(name, d.Revision, slices.Concat(api.Discarding(discarded, "the decoder "+name), api.Expiring(expiry)))
	return plan, func() error { return kind.Remove(ctx, s.o.Group, by, name, d.Revision) }, err
}

func sealedFields(tenant string, d *system.Defined[record]) []system.SealedField {
	return []system.SealedField{
		{Value: &d.Record.Secret, Place: secretAssociatedData(tenant, d.Name)},
		{Value: &d.Record.Authorization, Place: authorizationAssociatedData(tenant, d.Name)},
	}
}

// queueOf returns the identifier of the queue in which this tenant's values wait for the named decoder.
func (s *Service) queueOf(name string) decoding.Queue {
	return decoding.Queue{Tenant: s.tenant, Decoder: name}
}
