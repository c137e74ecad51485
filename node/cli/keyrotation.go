package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	verbs "dormouse/actors/command"
	"dormouse/actors/keyring"
	"dormouse/codec/platform"
	"dormouse/internal/domain/search"
	"dormouse/internal/util/human"
	"dormouse/internal/util/jsonobject"
	"dormouse/node/client"
	"dormouse/node/service/campaigns/rollout"
	"dormouse/node/service/credentials"
)

// keysCommand holds the flags of `dormouse credentials rotate`, `status` and `retire`.
type keysCommand struct {
	*invocation
	selected                   selection
	plan                       planFlags
	bootstrapKey, dryRun, json bool
	withoutBackup              bool
	always, revoke, unused     bool
}

func keyVerbs(inv *invocation) []command {
	k := &keysCommand{invocation: inv}
	return []command{
		{Use: "rotate [DEVICE...]", Short: "give devices new keys by bootstrap, and print the ID of the campaign that delivers them",
			Long: "The command replaces the key for the LwM2M server and the bootstrap key. A device with a bootstrap key gets its new keys " +
				"only after a successful backup contains them. The campaign begins with a few devices, and pauses if they do not come back. " +
				"A device's old key stays valid until the device uses the new one. See docs/leaked-keys.md.",
			Run: k.rotate, Flags: k.rotateFlags},
		{Use: "status [DEVICE...]", Short: "count the devices for which an older key is still valid, by cause", Run: k.status,
			Flags: func(f *flagSet) {
				k.selectionFlags(f)
				f.BoolVar(&k.json, "json", false, "print the counts as JSON")
			}},
		{Use: "retire [DEVICE...]", Short: "end the older keys of devices, including older bootstrap keys", Run: k.retire,
			Long: "The command first says how many devices it will lock out. If there are any, it changes nothing until you confirm that.",
			Flags: func(f *flagSet) {
				k.selectionFlags(f)
				f.BoolVar(&k.dryRun, "dry-run", false, "only say how many devices would be locked out")
				f.BoolVar(&k.yes, "yes", false, "end the keys even if devices still need them; the same as --confirm "+credentials.LockOutCode)
			}},
		{Use: "allow-bootstrap [DEVICE...]", Short: "let devices fetch their keys by unencrypted bootstrap again", Run: k.allowBootstrap,
			Long: "The unencrypted bootstrap closes a minute after a device has first used its key. The command opens it for one bootstrap " +
				"within 24 hours. While it is open, anybody who knows the endpoint name can obtain the key. See docs/leaked-keys.md.",
			Flags: func(f *flagSet) {
				k.selectionFlags(f)
				f.BoolVar(&k.always, "always", false, "keep it open, for devices that bootstrap at every start")
				f.BoolVar(&k.unused, "unused", false, "after a restore, open the bootstrap of devices that have not used their key yet, until they do")
				f.BoolVar(&k.revoke, "revoke", false, "take an earlier permission back")
			}},
	}
}

func (k *keysCommand) selectionFlags(f *flagSet) {
	k.selected.flags(f)
	k.selected.unknownFlag(f)
}

func (k *keysCommand) rotateFlags(f *flagSet) {
	k.selectionFlags(f)
	f.BoolVar(&k.bootstrapKey, "bootstrap-key", true, "replace the bootstrap key too; with --bootstrap-key=false, whoever has that key can obtain the new one")
	f.BoolVar(&k.withoutBackup, "without-backup", false, "deliver new bootstrap keys without waiting for a backup, after a confirmation")
	declareField(f, &k.plan.edits, "canary", &k.plan.Canary.Devices, asOptionalCount, "start with `N` devices (default 1% of the devices, at least 3 and at most 50)")
	declareField(f, &k.plan.edits, "gate", &k.plan.Canary.Gate, asText, "whether the other devices wait for your approval: `manual|auto` (default auto)")
	declareField(f, &k.plan.edits, "silent-after", &k.plan.SilentAfter, jsonobject.ParseDuration, "the `DURATION` within which a device must come back (default 30m)")
}

// selections converts the arguments and flags. Without any, the result selects all devices.
func (k *keysCommand) selections() (list []credentials.RotationSelection, err error) {
	if len(k.arguments) == 0 && !k.selected.isOnlyDevices() {
		filter, _, err := k.selected.review(k.invocation)
		return []credentials.RotationSelection{{Filter: cmp.Or(filter, platform.AllDevices), IncludeUnknown: k.selected.includeUnknown}}, err
	}
	if k.selected.isSet() && !k.selected.isOnlyDevices() {
		return nil, wrong("DEVICE cannot be combined with --group or --filter; use --device instead")
	}
	for _, argument := range slices.Concat(k.arguments, k.selected.devices) {
		name, err := k.endpointOf(argument)
		if err != nil {
			return nil, err
		}
		s := credentials.RotationSelection{Endpoint: name}
		if !slices.Contains(list, s) {
			list = append(list, s)
		}
	}
	return list, nil
}

// endpointOf accepts the name of a key whose device has never registered, as well as anything that names a device.
func (k *keysCommand) endpointOf(argument string) (string, error) {
	err := k.ask(http.MethodGet, platform.CredentialsAddress(argument), nil, nil)
	if statusOf(err) != http.StatusNotFound {
		return argument, err
	}
	d, err := k.findDevice(argument)
	if err != nil {
		return "", err
	}
	var object client.Device
	err = k.ask(http.MethodGet, platform.ObjectsPath+"/"+d.id.String(), nil, &object)
	return cmp.Or(object.Endpoint, argument), err
}

func (k *keysCommand) count() (credentials.RotationClient, credentials.RotationStatus, error) {
	selections, err := k.selections()
	c := credentials.RotationClient{API: k.api.client(), Selections: selections}
	if err != nil {
		return c, credentials.RotationStatus{}, err
	}
	status, err := c.Status(context.Background())
	k.printWarnings(status.Warnings)
	return c, status, k.api.explain(err)
}

func (k *keysCommand) requireSelection() error {
	if len(k.arguments) == 0 && !k.selected.isSet() {
		return wrong("select devices by name, or with --group or --filter; --filter '*' selects all devices")
	}
	return nil
}

// countForChange is count for a command that needs an explicit selection with at least one key.
func (k *keysCommand) countForChange() (c credentials.RotationClient, status credentials.RotationStatus, err error) {
	err = k.requireSelection()
	if err != nil {
		return c, status, err
	}
	c, status, err = k.count()
	if err == nil && status.Devices == 0 {
		err = errors.New("no device with a pre-shared key matches the selection")
	}
	return c, status, err
}

// status prints the replaced devices apart from the others, as the page Keys does. The JSON counts all devices together, and
// repeats the share of the replaced ones in a field of its own.
func (k *keysCommand) status() error {
	c, total, err := k.count()
	if err != nil {
		return err
	}
	var replaced credentials.RotationStatus
	if total.Devices > 0 {
		replaced, err = c.StatusOfReplaced(context.Background())
	}
	if err != nil {
		return k.api.explain(err)
	}
	if k.json {
		return json.NewEncoder(k.Out).Encode(struct {
			credentials.RotationStatus
			Replaced credentials.RotationStatus `json:"replaced"`
		}{total, replaced})
	}
	status := total.Without(replaced)
	fmt.Fprintln(k.Out, status.Headline()+".")
	for _, remark := range status.Remarks() {
		fmt.Fprintln(k.Out, remark)
	}
	states := status.Rows()
	if replaced.Devices > 0 {
		for i := range states {
			states[i].Filter += " -" + credentials.ReplacedTerm
		}
		states = append(states, credentials.ReplacedRow(replaced))
	}
	rows := [][]string{{"DEVICES", "FILTER", "MEANING"}}
	for _, row := range states {
		rows = append(rows, []string{strconv.FormatInt(row.Count, 10), row.Filter, row.Text})
	}
	if status.States[search.KeyStates[keyring.StateWaiting]] > 0 {
		defer k.printCampaigns()
	}
	return k.printRows(rows)
}

// printCampaigns names the campaigns that are delivering keys, because one of them may be waiting for the user.
func (k *keysCommand) printCampaigns() {
	for c, err := range listed[rollout.Campaign](k.api, rollout.Path, url.Values{}, rollout.ListName, all) {
		if err != nil { // the user need not have the permission
			return
		}
		if !verbs.IsKeyDelivery(c.Commands()) {
			continue
		}
		switch c.State {
		case rollout.Paused:
			_ = k.say("Campaign %d has paused. Find the cause with %s, and continue with %s",
				c.ID, k.hint("campaigns show", c.ID), k.hint("campaigns resume", c.ID))
		case rollout.Running:
			_ = k.say("Campaign %d is running. If %s says that a wave waits for you, run %s",
				c.ID, k.hint("campaigns show", c.ID), k.hint("campaigns next", c.ID))
		}
	}
}

// checkedPlan rejects invalid flags before any key has changed.
func (k *keysCommand) checkedPlan() (rollout.Plan, error) {
	plan, err := k.plan.appliedTo(credentials.PlanRotation())
	if err != nil {
		return plan, err
	}
	plan.Targets.Filter = platform.AllDevices // the real targets are known after the rotation
	return rollout.ParsePlan(platform.Encode(plan.ChangesFrom(rollout.DefaultPlan())))
}

func (k *keysCommand) rotate() error {
	plan, err := k.checkedPlan()
	if err != nil {
		return wrong("%v", err)
	}
	c, _, err := k.countForChange()
	if err != nil {
		return err
	}
	outcome, err := c.Rotate(context.Background(), credentials.Rotation{BootstrapKey: &k.bootstrapKey, WithoutBackup: k.withoutBackup})
	if err != nil {
		return k.interrupted(outcome, err, c.HowToFinish())
	}
	_ = k.say("New keys are waiting for %s. No old key has been ended yet.", human.Count(outcome.Changed, "device"))
	k.printWarnings(outcome.Remarks())
	if outcome.BootstrapKeyStaysValid > 0 {
		_ = k.say("If the bootstrap keys have leaked too, rotate the same devices again without --bootstrap-key=false. " +
			"Until their new keys are delivered, their state is key:waiting.")
	}
	rejected := k.reportRejected(outcome)
	if len(outcome.Deliverable) == 0 {
		return cmp.Or(rejected, errors.New("no campaign was started, because none of the devices uses bootstrap"))
	}
	campaigns, err := c.Deliver(context.Background(), plan, outcome)
	for _, id := range campaigns {
		fmt.Fprintln(k.Out, id)
		_ = k.say("Campaign %d delivers the keys. To see the progress, run: %s, or %s",
			id, k.hint("credentials status"), k.hint("campaigns show", id))
	}
	if err != nil {
		return k.interrupted(outcome, err, c.HowToFinish())
	}
	return rejected
}

func (k *keysCommand) retire() error {
	c, status, err := k.countForChange()
	if err != nil {
		return err
	}
	for _, sentence := range status.Consequences() {
		fmt.Fprintln(k.Out, printable(sentence))
	}
	k.printWarnings(status.Remarks())
	if k.dryRun {
		return nil
	}
	allowsLockout := k.yes || slices.Contains(k.api.confirmed, credentials.LockOutCode)
	if status.Harms() > 0 && !allowsLockout {
		if err := k.askAboutLockout(c, status.Harms()); err != nil {
			return fmt.Errorf("no key was ended. %w", err)
		}
		allowsLockout = true
		now, err := c.Status(context.Background())
		if err != nil || now.Harms() > status.Harms() {
			return cmp.Or(err, errors.New("no key was ended, because more devices would now be locked out than the question said"))
		}
	}
	outcome, err := c.Retire(context.Background(), allowsLockout)
	if err != nil {
		return k.interrupted(outcome, err, "Repeat the command to finish.")
	}
	_ = k.say("The older keys of %s have been ended.", human.Count(outcome.Changed, "device"))
	return k.reportRejected(outcome)
}

// askAboutLockout returns an error unless the user at the terminal accepts that devices are locked out. It binds the retirement
// to the devices that are selected when it asks.
func (k *keysCommand) askAboutLockout(c credentials.RotationClient, harmed int64) error {
	plan := new(platform.Plan)
	if k.api.askUser != nil {
		previewed, err := c.PreviewRetirement(context.Background(), true)
		if err != nil && !lacksPreviews(err) {
			return k.api.explain(err)
		}
		plan = cmp.Or(previewed, plan)
	}
	plan.Effects = append(slices.DeleteFunc(plan.Effects, k.api.isConfirmed), platform.Effect{
		Code: credentials.LockOutCode,
		Message: fmt.Sprintf("An older key is still needed by %s. The filter key:oldBootstrap selects only the devices that have finished.",
			human.Count(harmed, "device")),
	})
	if err := k.api.askToAccept(plan); err != nil {
		return err
	}
	k.api.confirmed = append(k.api.confirmed, plan.Token)
	return nil
}

func (k *keysCommand) allowBootstrap() error {
	allow, result := keyring.PlainOnce, "One unencrypted bootstrap is allowed for %s within the next 24 hours."
	switch {
	case k.always && k.revoke:
		return wrong("--always cannot be combined with --revoke")
	case k.unused && (k.always || k.revoke):
		return wrong("--unused cannot be combined with --always or --revoke")
	case k.unused:
		allow, result = keyring.PlainUnused, "For %s, a restore does not keep the unencrypted bootstrap closed. It is open until the key is used."
	case k.always:
		allow, result = keyring.PlainAlways, "The unencrypted bootstrap stays open for %s."
	case k.revoke:
		allow, result = keyring.PlainNone, "The permission for unencrypted bootstrap was taken back for %s."
	}
	err := k.requireSelection()
	if err != nil {
		return err
	}
	selections, err := k.selections()
	if err != nil {
		return err
	}
	c := credentials.RotationClient{API: k.api.client(), Selections: selections}
	outcome, err := c.PermitPlainBootstrap(context.Background(), allow)
	if outcome.Changed > 0 {
		_ = k.say(result, human.Count(outcome.Changed, "device"))
	}
	if err == nil && outcome.Changed == 0 {
		return errors.New("none of the selected devices receives a key by unencrypted bootstrap")
	}
	return k.api.explain(err)
}

// interrupted prints advice on how to finish, unless it is certain that no key has changed.
func (k *keysCommand) interrupted(done credentials.RotationOutcome, err error, advice string) error {
	if done.IsPartial(err) {
		_ = k.say("The command has stopped, and may have changed the keys of some devices. %s", advice)
	}
	return k.api.explain(err)
}

func (k *keysCommand) reportRejected(outcome credentials.RotationOutcome) error {
	for _, r := range outcome.Rejected {
		_ = k.say("%s: %s", shown(r.Endpoint), r.Reason)
	}
	if len(outcome.Rejected) > 0 {
		return fmt.Errorf("the keys of %s were not changed", human.Count(int64(len(outcome.Rejected)), "device"))
	}
	return nil
}

// warnOfMissingKeys says how many of the selected devices may hold a key that an export of their newest keys lacks.
func (inv *invocation) warnOfMissingKeys(filter string) {
	selection := credentials.RotationSelection{Filter: cmp.Or(filter, platform.AllDevices), IncludeUnknown: true}
	c := credentials.RotationClient{API: inv.api.client(), Selections: []credentials.RotationSelection{selection}}
	status, err := c.Status(context.Background())
	if err == nil && status.Harms() > 0 {
		inv.printWarnings([]string{fmt.Sprintf("The export has only the newest keys, but %s may still need an older key. "+
			"See %s.", human.Count(status.Harms(), "device"), inv.hint("credentials status"))})
	}
}
