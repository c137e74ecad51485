package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"
	"time"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/config"
	"dormouse/node/ops/backup"
	"dormouse/node/ops/repair"
	"dormouse/persistence/archive"
)

func init() { registerOffline(declareSalvage) }

func declareSalvage(inv *invocation) command {
	var o backup.RestoreOptions
	var asJSON bool
	return command{
		Use: "salvage", Short: "copy everything readable out of a damaged data directory", Topic: cmdtree.Cluster,
		Long: `The node must be stopped. The command leaves its data directory unchanged, corrects single flipped bits, and lists the devices,
kinds of data and times that may be affected by other damage. The exit status is 0 if a copy was made, even if it is incomplete.

The copy starts as a single node. As after a restore, DTLS sessions skip ahead, queued operations with side effects are marked as
failed, and subscriptions, campaigns and reports are paused.`,
		Run: func() error { return inv.salvage(o, asJSON) },
		Flags: func(f *flagSet) {
			f.String("data", "", "the damaged data `DIRECTORY`; the default is DORMOUSE_DATA")
			f.StringVar(&o.Dir, "to", "", "the new data `DIRECTORY`, which must not contain data yet; required")
			f.String("seal-key-file", "", "the `FILE` with the node's seal key; the default is "+
				"DORMOUSE_SEAL_KEY_FILE or DORMOUSE_SEAL_KEY, or else seal.key in the damaged directory")
			f.String("config", "", "read the data directory and the seal key from the node's YAML configuration `FILE`; the default is DORMOUSE_CONFIG")
			f.BoolVar(&o.DropSessions, "drop-sessions", false, "do not copy DTLS sessions; use this flag for a member of a cluster that is still running")
			f.BoolVar(&o.KeepTokens, "keep-tokens", false, "keep the API tokens valid even if the damage may have undone a revocation")
			f.BoolVar(&o.IgnoreMissingKeys, "ignore-missing-keys", false, "continue without the secrets that were encrypted with a lost seal key")
			f.BoolVar(&o.RerunOperations, "rerun-operations", false, "keep all queued operations, although some may already have run")
			f.BoolVar(&asJSON, "json", false, "print the result as JSON")
		},
	}
}

func (inv *invocation) salvage(o backup.RestoreOptions, asJSON bool) error {
	if o.Dir == "" {
		return wrong("specify the new data directory with --to")
	}
	loaded, err := config.Load(inv.nodeSettings())
	if err != nil {
		return err
	}
	from := loaded.Config.Data
	if backup.IsWithin(o.Dir, from) {
		return wrong("--to must lie outside the damaged directory, which is to stay unchanged")
	}
	o.Now = time.Now()
	loaded.Config.Data = repair.OwnerOf(from)
	o.Ring, err = configuredSealKeys(loaded.Config)
	if err != nil {
		return fmt.Errorf("cannot read the node's seal key; check --data, or specify the key with --seal-key-file "+
			"(if it is lost, specify a new one and add --ignore-missing-keys): %w", err)
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	done, err := backup.Salvage(ctx, from, o)
	if errors.Is(err, archive.ErrKey) {
		err = fmt.Errorf("%w; if the required key is lost, add --ignore-missing-keys", err)
	}
	if err != nil {
		return fmt.Errorf("nothing was salvaged from %s: %w", from, err)
	}
	if asJSON {
		return json.NewEncoder(inv.Out).Encode(done)
	}
	fmt.Fprintf(inv.Out, "Copied %s from %s into %s.\n\n", human.Count(done.Records, "record"), from, o.Dir)
	printLosses(inv.Out, done)
	printMendedLogins(inv.Out, done)
	inv.printAdjustments(done.Restored, "")
	loaded.Config.Data = o.Dir
	inv.printStartCommand(loaded, done.Shards)
	return nil
}

func printLosses(out io.Writer, done backup.Salvaged) {
	for _, l := range done.Losses {
		printLoss(out, l)
	}
	if len(done.AbsentShards) > 0 {
		fmt.Fprintf(out, "The node had no complete replica of these shards, so their devices are missing: %s.\n\n", strings.Trim(fmt.Sprint(done.AbsentShards), "[]"))
	}
	if done.EarlierStore != "" {
		fmt.Fprintf(out, "The data that the node had before its rebuild is in another folder, and is not part of this copy. To salvage it, run:\n\n"+
			"  dormouse salvage --data %s --to ANOTHER_DIRECTORY\n\n", shown(done.EarlierStore))
	}
	if !slices.ContainsFunc(done.Losses, func(l backup.Loss) bool { return !l.IsCorrected }) {
		if len(done.AbsentShards) == 0 {
			fmt.Fprint(out, "All records were readable.\n\n")
		}
		return
	}
	fmt.Fprint(out, "Affected records may be missing or outdated, and deleted ones may have come back.\n\n")
	if slices.ContainsFunc(done.Losses, func(l backup.Loss) bool { return l.MayReviveAccess }) {
		fmt.Fprint(out, "WARNING: The damage may include keys, users, passwords, suspensions or revocations. Access that you had revoked may work again.\n"+
			"Compare them with the audit log before you connect the node to a network.\n\n")
	}
}

func printMendedLogins(out io.Writer, done backup.Salvaged) {
	if users := done.Logins.LockedUsers; len(users) > 0 {
		fmt.Fprintf(out, "These users may have lost their second factor, so they cannot log in with their passwords: %s.\n"+
			"Run dormouse users reset-factor for each of them. For admin, start the node with --reset-admin.\n\n", shown(strings.Join(users, ",")))
	}
	if tenants := done.Logins.Policies; len(tenants) > 0 {
		fmt.Fprintf(out, "These tenants may have lost their login policy: %s.\n"+
			"Each now has the last policy in its audit log, or else requires a second factor. Check it with dormouse login-policy show.\n\n",
			shown(strings.Join(tenants, ",")))
	}
}

func printLoss(out io.Writer, l backup.Loss) {
	switch {
	case l.IsCorrected:
		fmt.Fprintf(out, "CORRECTED: %s. Nothing was lost there.\n", l.What)
	case len(l.Affected) > 0:
		fmt.Fprintf(out, "LOST: %s.\n", l.What)
	case l.Until.IsZero():
		fmt.Fprintf(out, "LOST: %s. Any device and any kind of data may be affected.\n", l.What)
	default:
		fmt.Fprintf(out, "LOST: %s. Any of the last writes before %s may be affected.\n", l.What, l.Until.Format(time.RFC3339))
	}
	for _, a := range l.Affected {
		fmt.Fprintf(out, "  In shard %s, this concerns %s", a.Shard, a.Kind)
		if !a.To.IsZero() {
			fmt.Fprintf(out, " between %s and %s", a.From.Format(time.RFC3339), a.To.Add(time.Second-1).Format(time.RFC3339))
		}
		fmt.Fprintln(out, ".")
		for _, device := range a.Devices {
			name := "a device whose name is lost"
			if device.Name != "" {
				name = shown(device.Name)
			}
			fmt.Fprintf(out, "    %s (ID %s)\n", name, device.ID)
		}
	}
	fmt.Fprintln(out)
}
