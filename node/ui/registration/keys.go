package registration

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/credentials"
	"dormouse/node/ui/parts/deviceview"
	"dormouse/node/ui/parts/fleetview"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// keyChangeTimeout is enough for about a million devices.
const keyChangeTimeout = 10 * time.Minute

// withoutBackup is the query parameter of a rotation that does not wait for a backup.
const withoutBackup = "without-backup"

// keysPage shows the keys of the devices that the URL selects: those ticked in the device list (the parameter device),
// one device (endpoint), or else all that match a filter (q).
type keysPage struct {
	Names           []string                   // the endpoint names, unless a filter selects the devices
	Filter          string                     // with the names of its groups
	Status          credentials.RotationStatus // of all selected devices
	InService       credentials.RotationStatus // without the replaced ones
	CanChange, Done bool
	MaySpare        bool // the filter leaves out the devices that an exclusion may cover

	query      url.Values
	selections []credentials.RotationSelection
	terms      string // the filter as the URL has it
	replaced   credentials.RotationStatus
	ticked     map[string][]web.Link // the ticked devices, by the filter for the state of their keys

	Rows     []keyRow
	Switched string // see addRows
}

func loadKeys(v *web.Visit) (p keysPage, err error) {
	p = keysPage{CanChange: v.Can(access.CredentialsWrite), Done: v.JustSaved()}
	params := v.URL.Query()
	switch {
	case params.Has("device"):
		p.query = url.Values{"device": params["device"]}
		err = p.addTicked(v, params["device"])
	case params.Get("endpoint") != "":
		p.Names = []string{params.Get("endpoint")}
		p.query = url.Values{"endpoint": p.Names}
		p.selections = []credentials.RotationSelection{{Endpoint: p.Names[0]}}
	default:
		filter := strings.TrimSpace(params.Get("q"))
		p.terms = filter
		p.Filter = fleetview.NameGroups(v, filter)
		p.query = url.Values{"q": {filter}}
		p.selections = []credentials.RotationSelection{{Filter: cmp.Or(filter, platform.AllDevices), IncludeUnknown: fleetview.IncludesUnknown(v)}}
		p.MaySpare = new(search.Selection{Text: filter}.Search().ForAction(p.selections[0].IncludeUnknown)).MaySpare()
		if p.selections[0].IncludeUnknown {
			p.query.Set(fleetview.IncludeUnknown, "true")
		}
	}
	if err == nil && p.ticked == nil {
		p.Status, err = p.client(v).Status(v.Context())
	}
	if err == nil {
		err = p.separateReplaced(v)
	}
	return p, err
}

// addTicked selects and counts those of the ticked devices that have a pre-shared key.
func (p *keysPage) addTicked(v *web.Visit, ticked []string) error {
	if len(ticked) > deviceview.MaxSelectedDevices {
		return web.InvalidInput("You can select at most %d devices individually.", deviceview.MaxSelectedDevices)
	}
	devices, err := deviceview.LoadDevices(v, ticked)
	if err != nil {
		return err
	}
	if len(devices) == 0 {
		return web.InvalidInput("The selected devices no longer exist.")
	}
	p.ticked = map[string][]web.Link{}
	for _, id := range slices.Sorted(maps.Keys(devices)) {
		p.Names = append(p.Names, devices[id].Endpoint)
		one := []credentials.RotationSelection{{Endpoint: devices[id].Endpoint}}
		status, err := credentials.RotationClient{API: v.API(), Selections: one}.Status(v.Context())
		if web.IsNotFound(err) || err == nil && len(status.Rows()) == 0 {
			continue
		}
		if err != nil {
			return err
		}
		p.Status.Add(status)
		state := status.Rows()[0].Filter
		if devices[id].IsReplaced() {
			state = credentials.ReplacedTerm
			p.replaced.Add(status)
		}
		p.ticked[state] = append(p.ticked[state], web.Link{Name: devices[id].Name, Address: web.DeviceURL(id, "")})
		p.selections = append(p.selections, one...)
	}
	return nil
}

func (p keysPage) client(v *web.Visit) credentials.RotationClient {
	return credentials.RotationClient{API: v.API(), Selections: p.selections}
}

// Address returns the URL of one of the three pages for the same selection.
func (p keysPage) Address(below string) string {
	return web.Root + "credentials" + below + "?" + p.query.Encode()
}

func (p keysPage) confirm(v *web.Visit, command string, c web.Confirmation) (web.View, error) {
	c.Command = v.CliCommand("credentials " + command)
	if p.Names != nil {
		c.Command += " --"
	}
	for _, s := range p.selections {
		if s.Filter != "" {
			c.Command += " --filter=" + web.ShellWord(s.Filter)
		} else {
			c.Command += " " + web.ShellWord(s.Endpoint)
		}
		if s.IncludeUnknown {
			c.Command += " --include-unknown"
		}
	}
	var subject string
	if p.Filter != "" {
		subject = "This concerns the devices that match " + p.Filter + ". "
	}
	c.Effect = subject + c.Effect
	c.Back = web.Link{Name: "Keys", Address: p.Address("")}
	for _, warning := range p.Status.Warnings {
		if c.Plan == nil || !strings.Contains(strings.Join(c.Plan.Paragraphs, " "), warning) { // the plan has the doubts about the filter
			c.Warnings = append(c.Warnings, warning)
		}
	}
	if c.Count == 0 {
		c.Obstacle = subject + noSuchKey
	}
	return web.ConfirmationView(v, access.CredentialsWrite, "devices", c)
}

const noSuchKey = "None of the selected devices has such a key."

func showKeys(v *web.Visit) (web.View, error) {
	p, err := loadKeys(v)
	if err == nil {
		p.addRows(v)
	}
	return web.View{Template: "device-keys", Title: "Keys", Section: "devices", Data: p}, err
}

func showRotation(v *web.Visit) (web.View, error) {
	p, err := loadKeys(v)
	if err != nil {
		return web.View{}, err
	}
	plan, err := p.client(v).PreviewRotation(v.Context(), requestedRotation(v))
	if err != nil {
		return web.View{}, err
	}
	count := int64(plan.TargetCount)
	c := web.Confirmation{
		Question: "Rotate the keys of " + words.Count(count, "device") + "?", Count: count, Button: "Rotate the keys", Plan: web.ShowPlan(v, plan),
		Effect: "A device's old key stays valid until the device uses the new one.",
	}
	if lacking := p.InService.Devices - p.InService.WithBootstrap; lacking > 0 {
		c.Warnings = []string{"No key can be delivered to " + words.Count(lacking, "device") + " without bootstrap. " +
			"You must install the new key on such a device yourself."}
	}
	if p.replaced.Devices > 0 {
		c.Effect += " The rotation does not wait for " + words.Count(p.replaced.Devices, "replaced device") + "."
	}
	if p.InService.WithBootstrap == 0 {
		return p.confirm(v, "rotate", c)
	}
	c.Effect += " A campaign delivers the keys to " + words.Count(p.InService.WithBootstrap, "device") + " by bootstrap. " +
		"It begins with a few devices, and continues if they come back. " +
		"Devices with a bootstrap key also get a new one, and the old one stays valid until you retire it."
	if v.URL.Query().Has(withoutBackup) {
		return p.confirm(v, "rotate --without-backup", c)
	}
	c.Effect += " Their new keys are delivered only after the next successful backup."
	return p.confirm(v, "rotate", c)
}

func requestedRotation(v *web.Visit) credentials.Rotation {
	return credentials.Rotation{WithoutBackup: v.URL.Query().Has(withoutBackup)}
}

func rotateKeys(v *web.Visit) (string, error) {
	p, err := loadKeys(v)
	if err != nil {
		return "", err
	}
	if len(p.selections) == 0 {
		return "", web.InvalidInput(noSuchKey)
	}
	c := p.client(v)
	outcome, err := c.Rotate(v.Context(), requestedRotation(v))
	if err != nil {
		return "", interruption(c, outcome, err)
	}
	v.Warnings = slices.Concat(outcome.Remarks(), rejectionsOf(outcome))
	if len(outcome.Deliverable) == 0 {
		return p.Address(""), nil
	}
	campaigns, err := c.Deliver(v.Context(), credentials.PlanRotation(), outcome)
	if err != nil {
		return "", interruption(c, outcome, err)
	}
	if len(campaigns) > 1 {
		return web.Root + "firmware/campaigns", nil
	}
	return fmt.Sprint(web.Root, "firmware/campaigns/", campaigns[0]), nil
}

// interruption adds advice to the error of a rotation that may have changed some keys.
func interruption(c credentials.RotationClient, done credentials.RotationOutcome, err error) error {
	if !done.IsPartial(err) {
		return err
	}
	cause := web.AsError(err)
	return &web.Error{Status: cause.Status, Message: cause.Message + " The keys of some devices may have changed. " + c.HowToFinish()}
}

func showRetirement(v *web.Visit) (web.View, error) {
	p, err := loadKeys(v)
	if err != nil {
		return web.View{}, err
	}
	plan, err := p.client(v).PreviewRetirement(v.Context(), p.Status.Harms() > 0)
	if err != nil {
		return web.View{}, err
	}
	count := int64(plan.TargetCount)
	return p.confirm(v, "retire", web.Confirmation{
		Question: "Retire the older keys of " + words.Count(count, "device") + "?", Count: count, Button: "Retire the keys", Plan: web.ShowPlan(v, plan),
		Effect: p.consequences(), Warnings: p.InService.Remarks(),
		Digest: strconv.FormatInt(p.Status.Harms(), 10),
	})
}

func retireKeys(v *web.Visit) (string, error) {
	p, err := loadKeys(v)
	if err != nil {
		return "", err
	}
	accepted, _ := strconv.ParseInt(v.PostFormValue("digest"), 10, 64) // without it, no lockout is accepted
	if p.Status.Harms() > accepted {
		return "", &web.Error{Status: http.StatusConflict, Message: "No key was ended, because more devices would be locked out than the page said."}
	}
	outcome, err := p.client(v).Retire(v.Context(), accepted > 0)
	v.Warnings = rejectionsOf(outcome)
	return p.Address("") + "&saved", err
}

func showBootstrapPermit(v *web.Visit) (web.View, error) {
	name := v.URL.Query().Get("endpoint")
	return web.ConfirmationView(v, access.CredentialsWrite, "devices", web.Confirmation{
		Question: "Allow one unencrypted bootstrap of " + name + "?", Count: 1, Button: "Allow one bootstrap",
		Effect: "The next client that names this endpoint within 24 hours receives the device's key, without any authentication. " +
			"Allow this only if you know that your own device has lost its key.",
		Command: v.CliCommand("credentials allow-bootstrap") + " -- " + web.ShellWord(name),
		Back:    web.Link{Name: "Rejected devices", Address: web.Root + "devices/refused"},
	})
}

func permitBootstrap(v *web.Visit) (string, error) {
	c := credentials.RotationClient{API: v.API(), Selections: []credentials.RotationSelection{{Endpoint: v.URL.Query().Get("endpoint")}}}
	ctx := client.Confirm(v.Context(), keyring.PlainEffectCode) // the page has shown this effect
	_, err := c.PermitPlainBootstrap(ctx, keyring.PlainOnce)
	return web.Root + "devices/refused?saved", err
}

func rejectionsOf(outcome credentials.RotationOutcome) []string {
	if len(outcome.Rejected) == 0 {
		return nil
	}
	first := outcome.Rejected[0]
	count := words.Count(int64(len(outcome.Rejected)), "device")
	return []string{fmt.Sprintf("The keys of %s were not changed. For example, %s: %s.", count, first.Endpoint, first.Reason)}
}
