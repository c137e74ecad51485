package registration

import (
	"cmp"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/node/api/access"
	"dormouse/node/client"
	"dormouse/node/service/credentials"
	"dormouse/node/ui/web"
	"dormouse/node/ui/web/words"
)

// keyChangeTimeout is enough for about a million devices.
const keyChangeTimeout = 10 * time.Minute

// withoutBackup is the query parameter of a rotation that does not wait for a backup.
const withoutBackup = "without-backup"

// keysPage shows the keys of the devices that the query parameter q or endpoint selects.
type keysPage struct {
	credentials.RotationSelection
	Status          credentials.RotationStatus
	CanChange, Done bool
}

func loadKeys(v *web.Visit) (p keysPage, err error) {
	p.Endpoint = v.URL.Query().Get("endpoint")
	if p.Endpoint == "" {
		p.Filter = strings.TrimSpace(v.URL.Query().Get("q"))
	}
	p.CanChange = v.Can(access.CredentialsWrite)
	p.Done = v.JustSaved()
	p.Status, err = p.client(v).Status(v.Context())
	return p, err
}

func (p keysPage) client(v *web.Visit) credentials.RotationClient {
	s := p.RotationSelection
	if s == (credentials.RotationSelection{}) {
		s.Filter = platform.AllDevices
	}
	return credentials.RotationClient{API: v.API(), Selections: []credentials.RotationSelection{s}}
}

// Address returns the URL of one of the three pages for the same selection.
func (p keysPage) Address(below string) string {
	query := url.Values{"q": {p.Filter}}
	if p.Endpoint != "" {
		query = url.Values{"endpoint": {p.Endpoint}}
	}
	return web.Root + "credentials" + below + "?" + query.Encode()
}

func (p keysPage) confirm(v *web.Visit, command string, c web.Confirmation) (web.View, error) {
	selection := " --filter=" + web.ShellWord(cmp.Or(p.Filter, platform.AllDevices))
	if p.Endpoint != "" {
		selection = " -- " + web.ShellWord(p.Endpoint)
	}
	c.Command = v.CliCommand("credentials "+command) + selection
	c.Back = web.Link{Name: "Keys", Address: p.Address("")}
	c.Warnings = append(c.Warnings, p.Status.Warnings...)
	if c.Count == 0 {
		c.Obstacle = "None of the selected devices has such a key."
	}
	return web.ConfirmationView(v, access.CredentialsWrite, "devices", c)
}

func showKeys(v *web.Visit) (web.View, error) {
	p, err := loadKeys(v)
	return web.View{Template: "device-keys", Title: "Keys", Section: "devices", Data: p}, err
}

func showRotation(v *web.Visit) (web.View, error) {
	p, err := loadKeys(v)
	if err != nil {
		return web.View{}, err
	}
	c := web.Confirmation{
		Question: "Rotate the keys of " + words.Count(p.Status.Devices, "device") + "?", Count: p.Status.Devices, Button: "Rotate the keys",
		Effect: "A campaign asks a few devices to fetch a new key by bootstrap, and continues if they come back. " +
			"A device's old key stays valid until the device uses the new one.",
	}
	c.Effect += " Devices with a bootstrap key also get a new one, and the old one stays valid until you retire it."
	if v.URL.Query().Has(withoutBackup) {
		return p.confirm(v, "rotate --without-backup", c)
	}
	c.Effect += " Their new keys are delivered only after the next successful backup."
	return p.confirm(v, "rotate", c)
}

func rotateKeys(v *web.Visit) (string, error) {
	p, err := loadKeys(v)
	if err != nil {
		return "", err
	}
	c := p.client(v)
	outcome, err := c.Rotate(v.Context(), credentials.Rotation{WithoutBackup: v.URL.Query().Has(withoutBackup)})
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
	return p.confirm(v, "retire", web.Confirmation{
		Question: "Retire the older keys of " + words.Count(p.Status.Old, "device") + "?", Count: p.Status.Old, Button: "Retire the keys",
		Effect: strings.Join(p.Status.Consequences(), " "), Warnings: p.Status.Remarks(), Digest: strconv.FormatInt(p.Status.Harms(), 10),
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

// HasKey reports whether the device authenticates with a pre-shared key.
func (p *deviceSettingsPage) HasKey() bool { return p.Top.Device.Registration.SecurityMode == "PSK" }
