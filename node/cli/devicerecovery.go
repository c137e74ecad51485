package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"dormouse/codec/format"
	"dormouse/codec/platform"
	"dormouse/internal/util/human"
	"dormouse/node/api/access"
	"dormouse/node/service/recovery"
	"dormouse/persistence/archive"
)

// recoverCommand holds the flags of the command that recovers deleted devices.
type recoverCommand struct {
	*invocation
	selection recovery.Selection
	job       recovery.Job
	keyFile   string
	isDryRun  bool
}

// recoverVerbs returns the subcommand of `dormouse devices` that brings deleted devices back.
func recoverVerbs(inv *invocation) []command {
	c := &recoverCommand{invocation: inv}
	return []command{{
		Use: "recover BACKUP [DEVICE...]", Short: "bring deleted devices back from a backup, with their history", Run: c.run,
		Long: "BACKUP is a file, a directory or an S3 URL, as for dormouse restore. Select the devices by their endpoint names or IDs, " +
			"with --group, or with --all. The command shows what it will do, and asks. It requires the role platform-admin and the seal key " +
			"of the backup. If the command is interrupted, repeat it.",
		Once: "tenant seal-key-file",
		Flags: func(f *flagSet) {
			f.StringArrayVar(&c.selection.Groups, "group", nil, "recover the `GROUP` with its subgroups and devices, as the backup has them")
			f.BoolVar(&c.selection.IsAll, "all", false, "recover all devices that the tenant has in the backup")
			f.StringVar(&c.keyFile, "seal-key-file", "", "the `FILE` with the seal key of the backup; the default is DORMOUSE_SEAL_KEY_FILE or DORMOUSE_SEAL_KEY")
			f.BoolVar(&c.job.FillsExisting, "fill-history", false, "also give the selected devices that exist the history that they lack")
			f.BoolVar(&c.job.WithoutUnverifiedKeys, "without-unverified-keys", false, "leave out the keys that may have been replaced after the "+
				"backup; their devices return suspended")
			f.BoolVar(&c.isDryRun, "dry-run", false, "show what the command would do, and change nothing")
			inv.storageFlags(f)
		},
	}}
}

func (c *recoverCommand) run() error {
	c.selection.Devices = c.arguments[1:]
	isNarrowed := len(c.selection.Devices)+len(c.selection.Groups) > 0
	if isNarrowed == c.selection.IsAll {
		return wrong("select the devices either with DEVICE arguments and --group, or with --all")
	}
	var current platform.CurrentTenant
	err := c.ask(http.MethodGet, platform.CurrentTenantPath, nil, &current)
	if err != nil {
		return err
	}
	b, err := c.openStoredBackup(c.arguments[0])
	if err != nil {
		return err
	}
	defer b.Close()
	c.job.Source, err = c.openSource(b, current.Name)
	if err != nil {
		return err
	}
	ctx := context.Background() // an interrupted recovery needs no cleanup
	check := func() (*recovery.Report, error) {
		return c.withProgress("Checking", func() (*recovery.Report, error) { return c.job.Preview(ctx, c.selection) })
	}
	preview, err := check()
	if err != nil {
		return err
	}
	c.printPreview(b.Manifest, preview)
	if c.isDryRun || !c.job.HasWork(preview) {
		fmt.Fprintln(c.Out, "Nothing was changed.")
		return failureOf(preview)
	}
	preview, err = c.confirm(preview, check)
	if err != nil {
		return err
	}
	report, err := c.withProgress("Recovering", func() (*recovery.Report, error) { return c.job.Run(ctx) })
	if err != nil {
		return fmt.Errorf("the recovery is incomplete, and repeating the command continues it: %w", err)
	}
	c.printResult(preview, report)
	return failureOf(report)
}

func (c *recoverCommand) openSource(b *archive.Backup, tenant string) (*recovery.Source, error) {
	keys := c.sealKeySettings(c.keyFile)
	if keys.SealKeyFile == "" && keys.SealKey == "" {
		return nil, wrong("the backup is encrypted: use --seal-key-file to specify its seal key (fingerprint %s)", shown(strings.Join(b.Keys, ", ")))
	}
	ring, err := configuredSealKeys(keys)
	if err != nil {
		return nil, err
	}
	secrets, err := b.Unseal(ring)
	if err != nil {
		return nil, err
	}
	if !format.Program().Has(b.Level) {
		return nil, fmt.Errorf("the backup has format level %d, but this release reads only format %v", b.Level, format.Program())
	}
	return &recovery.Source{
		Records: b.NewRecordReader(ring), Seal: ring, Key: secrets.Key, Shards: b.DeviceShards(), Time: b.Time,
		Tenant: access.Stored(tenant),
	}, nil
}

// withProgress runs one pass of the job over the selected devices.
func (c *recoverCommand) withProgress(activity string, pass func() (*recovery.Report, error)) (*recovery.Report, error) {
	progress := c.showProgress(activity)
	defer progress.end()
	c.job.Progress = func(done, total int) {
		progress.updateText(fmt.Sprintf("%s: %d of %s done.", activity, done, human.Count(total, "device")))
	}
	c.job.Cluster = recoveryClient{c.api.withoutTimeout()}
	return pass()
}

// confirm asks once for all requests, because each of them knows only its own devices. The user may take long to answer, so it
// then repeats the preview with check, and asks again if the recovery would do more. It returns the last preview.
func (c *recoverCommand) confirm(preview *recovery.Report, check func() (*recovery.Report, error)) (*recovery.Report, error) {
	var accepted []platform.Effect
	for {
		effects := preview.Effects(c.job.WithoutUnverifiedKeys, c.job.FillsExisting)
		open := slices.DeleteFunc(effects, func(e platform.Effect) bool { return slices.Contains(c.api.confirmed, e.Code) })
		if len(open) == 0 {
			return preview, nil
		}
		if isWithin(open, accepted) {
			c.api.confirmed = append(c.api.confirmed, platform.ConfirmationOf(accepted))
			return preview, nil
		}
		plan := &platform.Plan{Effects: open}
		if accepted != nil {
			_ = c.say("The recovery would now do more than you have accepted, so nothing has been done.")
		}
		err := c.api.askToAccept(plan)
		if err != nil {
			return nil, err
		}
		accepted = open
		preview, err = check()
		if err != nil {
			return nil, err
		}
	}
}

// isWithin reports whether the effects have no other codes than the accepted ones, and concern no more devices.
func isWithin(effects, accepted []platform.Effect) bool {
	room := map[string]int64{}
	for _, e := range accepted {
		room[e.Code] += e.Counts["devices"]
	}
	for _, e := range effects {
		left, isAccepted := room[e.Code]
		if !isAccepted || e.Counts["devices"] > left {
			return false
		}
		room[e.Code] = left - e.Counts["devices"]
	}
	return true
}

// printCounts prints a line for each count that is not zero.
func (c *recoverCommand) printCounts(lines ...countLine) {
	for _, line := range lines {
		if line.count > 0 {
			fmt.Fprintf(c.Out, "%s: %d\n", line.label, line.count)
		}
	}
}

type countLine struct {
	label string
	count int64
}

func (c *recoverCommand) printPreview(m *archive.Manifest, r *recovery.Report) {
	fmt.Fprintf(c.Out, "Reading the backup of %s.\n", m.Time.UTC().Format(time.RFC3339))
	existing := "Devices that exist and are left alone (--fill-history adds their history)"
	if c.job.FillsExisting {
		existing = "Devices that exist and get only history"
	}
	c.printCounts(
		countLine{"Devices to recover", r.Devices[recovery.Returns]},
		countLine{"  with a replaced key, which does not return", r.EndedKeys},
		countLine{"  with an unverified key", r.UnverifiedKeys},
		countLine{"  suspended", r.Suspended},
		countLine{"  with a plain bootstrap that is open in the backup and returns closed", r.ClosedBootstraps},
		countLine{"Groups to create again", int64(len(r.Groups))},
		countLine{"  existing devices and subgroups that rejoin them", r.Members},
		countLine{"Open alarms that do not return, because they may have been cleared and erased", r.WithheldAlarms},
		countLine{"Devices of an interrupted recovery to complete", r.Devices[recovery.Unfinished]},
		countLine{existing, r.Devices[recovery.Exists]},
		countLine{"Names that now belong to another tenant and get nothing", r.Devices[recovery.OtherTenant]},
		countLine{"Devices that cannot return", r.Devices[recovery.Blocked]},
	)
	for _, o := range r.Remarkable {
		c.printOutcome(o)
	}
	for _, remark := range r.Remarks(c.isDryRun) {
		fmt.Fprintln(c.Out, printable(remark))
	}
	if r.UnverifiedKeys > 0 && !c.job.WithoutUnverifiedKeys {
		fmt.Fprintln(c.Out, "To recover the devices without their unverified keys, add --without-unverified-keys.")
	}
}

func (c *recoverCommand) printOutcome(o recovery.Outcome) {
	var sentences []string
	for _, remark := range []struct {
		applies bool
		text    string
	}{
		{o.Status == recovery.OtherTenant, "The name belongs to another tenant."},
		{o.HasEndedKey, "A key was replaced after the backup."},
		{o.HasUnverifiedKey, "A key may have been replaced after the backup."},
		{o.LacksKey, "It returns suspended and without that key."},
		{o.IsSuspended && !o.LacksKey, "It returns suspended."},
		{o.ClosesBootstrap, "Its plain bootstrap returns closed."},
	} {
		if remark.applies {
			sentences = append(sentences, remark.text)
		}
	}
	fmt.Fprintf(c.Out, "%s: %s\n", shown(o.Name), printable(strings.Join(append(sentences, o.Notes...), " ")))
}

func (c *recoverCommand) printResult(preview, r *recovery.Report) {
	announced := map[string]bool{}
	for _, o := range preview.Remarkable {
		announced[fmt.Sprint(o)] = true
	}
	for _, o := range r.Remarkable {
		if !announced[fmt.Sprint(o)] {
			c.printOutcome(o)
		}
	}
	for _, note := range r.Notes {
		fmt.Fprintln(c.Out, printable(note))
	}
	h := r.History
	fmt.Fprintf(c.Out, "Recovered %s and %s.\n", human.Count(r.Devices[recovery.Returns]+r.Devices[recovery.Unfinished], "device"), human.Count(len(r.Groups), "group"))
	c.printCounts(
		countLine{"Existing devices and subgroups that rejoined a group", r.Members},
		countLine{"Readings added", h.Readings},
		countLine{"Events and alarms added", h.Reports},
		countLine{"Left out because their time already has a value", h.Present},
		countLine{"Left out because they have expired", h.Expired},
		countLine{"Left out because they were erased", h.Erased},
		countLine{"Open alarms left out because they may have been cleared and erased", r.WithheldAlarms},
		countLine{"Left out because their millisecond has too many readings", h.Refused},
	)
}

// failureOf returns an error if a selected device, or a part of one, cannot return.
func failureOf(r *recovery.Report) error {
	isIncomplete := func(o recovery.Outcome) bool { return len(o.Notes) > 0 || o.Status == recovery.OtherTenant }
	if slices.ContainsFunc(r.Remarkable, isIncomplete) || len(r.Notes) > 0 || r.History.Refused > 0 {
		return errors.New("some of the selected devices cannot be recovered completely")
	}
	return nil
}

// recoveryClient implements recovery.Cluster through the API.
type recoveryClient struct{ api *nodeAPI }

func (c recoveryClient) Recover(ctx context.Context, r *recovery.Request) (result recovery.Result, err error) {
	body, err := json.Marshal(r)
	if err == nil {
		err = postForJSON(ctx, c.api, recovery.DevicesPath, bytes.NewReader(body), &result)
	}
	return result, err
}

func (c recoveryClient) RecoverHistory(ctx context.Context, stream io.Reader, includesExisting bool) (result recovery.HistoryResult, err error) {
	binary := *c.api
	binary.media = recovery.HistoryMedia
	err = postForJSON(ctx, &binary, recovery.HistoryPath+"?existing="+strconv.FormatBool(includesExisting), stream, &result)
	return result, err
}

func postForJSON(ctx context.Context, api *nodeAPI, path string, body io.Reader, result any) error {
	response, err := api.stream(ctx, http.MethodPost, path, body)
	if err != nil {
		return err
	}
	defer response.Close()
	err = json.NewDecoder(response).Decode(result)
	if err != nil {
		return fmt.Errorf("cannot read the server's response: %w", err)
	}
	return nil
}
