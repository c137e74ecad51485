package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"dormouse/codec/ids"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
	"dormouse/node/config"
	"dormouse/node/core/system"
	"dormouse/node/ops/backup"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

func init() { registerOffline(declareRestore) }

func declareRestore(inv *invocation) command {
	var o backup.RestoreOptions
	var dry bool
	return command{
		Use: "restore FILE|DIR|URL", Short: "restore a backup as the data of a new cluster", Topic: cmdtree.Cluster,
		Long: `The command fills the data directory of the new cluster's first node, which must not be running yet.
Afterwards, start that node without --join, and then add further nodes with empty data directories.

If no machine has room for all data, run the command with --part on each node of the new cluster instead. Then start all
nodes, with the address of the node that has part 1 in --join.

If you specify a backup directory (DIR), the newest backup in it is restored. To restore an older backup, specify that backup's
.json file in the directory. A URL of the form s3://BUCKET/PREFIX/ works like a directory, with the same settings as for dormouse backup.
If FILE is a dash (-), a backup file is read from standard input; the data directory then needs
additional free space for a temporary copy of that file.`,
		Run: func() error { return inv.restore(inv.arguments[0], inv.nodeSettings(), o, dry) },
		Flags: func(f *flagSet) {
			inv.storageFlags(f)
			f.String("data", "", "the data `DIRECTORY` to restore into, which must not contain data yet; the default is DORMOUSE_DATA")
			f.String("seal-key-file", "", "the `FILE` with the seal key, which encrypts the backup; the default is "+
				"DORMOUSE_SEAL_KEY_FILE or DORMOUSE_SEAL_KEY, or else seal.key in the data directory")
			f.String("config", "", "read the settings for the data directory and the seal key from the node's YAML configuration "+
				"`FILE`; the default is DORMOUSE_CONFIG")
			f.Func("part", "restore only part `K/N` of the backup, such as 2/6 on the second of six nodes", func(text string) (err error) {
				o.Part, err = backup.ParseRestorePart(text)
				return err
			})
			f.BoolVar(&dry, "dry-run", false, "check that the whole backup can be decrypted and read, without restoring it")
			f.BoolVar(&o.DropSessions, "drop-sessions", false, "do not restore DTLS sessions, so that devices perform new handshakes; "+
				"use this flag when you copy a cluster that is still running")
			f.BoolVar(&o.KeepTokens, "keep-tokens", false, "keep the API tokens in the backup valid, including those that were revoked "+
				"after the backup was made")
			f.BoolVar(&o.IgnoreMissingKeys, "ignore-missing-keys", false, "restore without the secrets that were encrypted with a lost "+
				"seal key; the affected devices cannot connect until they get new keys")
			f.BoolVar(&o.RerunOperations, "rerun-operations", false, "keep all queued operations and bulk operations, such as write and execute commands, software updates and imports. "+
				"Without this flag, operations that have side effects are marked as failed, because they may already have run after "+
				"the backup was made")
		},
	}
}

// restore fills a data directory from a backup. A dry run only checks the backup and the key.
func (inv *invocation) restore(path string, settings config.Sources, o backup.RestoreOptions, dry bool) error {
	o.Now = time.Now()
	if _, isTerminal := inv.terminal(); isTerminal && path == "-" {
		return wrong("cannot read a backup from a terminal: redirect a backup file to standard input")
	}
	if o.IsPartial() && path == "-" {
		return wrong("--part cannot read from standard input, which would need room for the whole backup: specify a file, a directory or an S3 URL")
	}
	loaded, err := config.Load(settings)
	if err != nil {
		return err
	}
	b, err := inv.openBackup(path, loaded.Config.Data, dry)
	if err != nil {
		return err
	}
	defer b.Close()
	inv.warnOfDoubtfulBackup(b.Manifest, o.Now)
	o.Dir = loaded.Config.Data
	if o.Ring, err = loadSealKeys(loaded.Config, b); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if dry {
		progress := inv.showProgress("Checking")
		o.Progress = restoreProgress{progress}
		fits := "The seal key is correct"
		if o.IgnoreMissingKeys {
			fits = "The seal key can decrypt the backup"
		}
		err = backup.DryRun(ctx, b, o)
		progress.end()
		if err != nil {
			return err
		}
		fmt.Fprintf(inv.Out, "%s, and %s is intact. Nothing was written.\n", fits, describeBackup(b.Manifest))
		for _, key := range b.Keys {
			if o.Ring.WithFirst(key) == nil {
				fmt.Fprintf(inv.Err, "The seal key with the fingerprint %s is missing, so a restore would lose the secrets that were encrypted with it.\n", key)
			}
		}
		return nil
	}
	progress := inv.showProgress("Restoring")
	o.Progress = restoreProgress{progress}
	done, err := backup.Restore(ctx, b, o)
	progress.end()
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	inv.printRestoreSummary(b, o, done, loaded)
	return nil
}

// warnOfDoubtfulBackup names the signs that a backup may not be the one that the operator wants.
func (s System) warnOfDoubtfulBackup(m *archive.Manifest, now time.Time) {
	if m.Restored != 0 {
		fmt.Fprintf(s.Err, "This backup was made by %s. If that was a rehearsal, choose another backup with dormouse backup --list.\n", m.Author())
	}
	const day = 24 * time.Hour
	switch age := now.Sub(m.Time); {
	case age < -time.Hour:
		fmt.Fprintln(s.Err, "Warning: by this machine's clock, the backup is dated in the future, so its DTLS sessions cannot be restored. "+
			"A backup with an earlier date may be newer.")
	case age > 35*day:
		fmt.Fprintf(s.Err, "Warning: by this machine's clock, the backup is %d days old. If the clock is wrong, correct it and restore again.\n", age/day)
	}
}

type restoreProgress struct{ *byteProgress }

func (p restoreProgress) Update(done, total int64) { p.update(done, total) }

// openBackup opens the backup at path. If path is "-", it first copies standard input to a file. That file is
// created in the data directory, because the system's temporary directory may be in memory. A dry run uses
// the temporary directory instead.
func (inv *invocation) openBackup(path, data string, dry bool) (b *archive.Backup, err error) {
	switch {
	case path != "-":
		return inv.openStoredBackup(path)
	case dry:
		b, err = archive.OpenStream(inv.In, os.TempDir())
	default:
		release, refused := backup.Claim(data)
		if refused != nil {
			return nil, fmt.Errorf("nothing was restored: %w", refused)
		}
		b, err = archive.OpenStream(inv.In, data)
		err = errors.Join(err, release())
	}
	if err != nil {
		return nil, fmt.Errorf("cannot read the backup from standard input: %w", err)
	}
	return b, nil
}

// nodeSettings collects the flags and environment variables that the restore command shares with a
// node, so that config.Load can interpret them as the node would.
func (inv *invocation) nodeSettings() config.Sources {
	sources := config.Sources{ReadFile: os.ReadFile}
	for _, name := range []string{"config", "data", "seal-key-file"} {
		if flag := inv.flags.Lookup(name); flag.Changed {
			sources.Args = append(sources.Args, "--"+name+"="+flag.Value.String())
		}
	}
	for _, name := range []string{"DORMOUSE_CONFIG", "DORMOUSE_DATA", "DORMOUSE_SEAL_KEY_FILE", "DORMOUSE_SEAL_KEY"} {
		if value := inv.Getenv(name); value != "" {
			sources.Environ = append(sources.Environ, name+"="+value)
		}
	}
	return sources
}

// loadSealKeys loads the keys that decrypt a backup: from the settings, or else from seal.key in the
// data directory.
func loadSealKeys(c config.Config, b *archive.Backup) (*seal.Ring, error) {
	ring, err := configuredSealKeys(c)
	if c.SealKeyFile == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the backup is encrypted: use --seal-key-file to specify the seal key (fingerprint %s) of the cluster "+
			"that was backed up. "+
			"If no key was configured for that cluster, the node generated one as seal.key in its "+
			"data directory", shown(strings.Join(b.Keys, ", ")))
	}
	return ring, err
}

func configuredSealKeys(c config.Config) (*seal.Ring, error) {
	if c.SealKey != "" {
		return seal.Parse(strings.ReplaceAll(c.SealKey.Reveal(), ",", "\n"))
	}
	return seal.Load(cmp.Or(c.SealKeyFile, filepath.Join(c.Data, "seal.key")))
}

// printRestoreSummary prints what was restored, and the command that starts the node.
func (s System) printRestoreSummary(b *archive.Backup, o backup.RestoreOptions, done backup.Restored, l *config.Loaded) {
	what := describeBackup(b.Manifest)
	if o.IsPartial() {
		what = fmt.Sprintf("part %v (%s) of %s", o.Part, human.Bytes(o.Bytes(b.Manifest)), what)
	}
	fmt.Fprintf(s.Out, "Restored %s into %s.\n", what, l.Config.Data)
	s.printAdjustments(done, " after the backup was made")
	fmt.Fprintln(s.Out, "Erasures: data that was erased after the backup was made is back; repeat these erasures with dormouse erasures repeat "+
		"or dormouse devices erase.")
	if o.IsPartial() {
		fmt.Fprintf(s.Out, "\nRestore each other part of the same backup (%s) on its own node, with the same flags.\n"+
			"Then start all %d nodes with their cluster settings. On the nodes without part 1, --join must name the node with part 1.\n", b.Name(), o.Part.Count)
		return
	}
	s.printStartCommand(l, b.DeviceShards())
}

// printAdjustments prints what a restore or a salvage did to sessions and queued work.
func (s System) printAdjustments(done backup.Restored, when string) {
	if done.MissingKey != "" {
		fmt.Fprintf(s.Err, "The seal key with the fingerprint %s is missing. Replace the secrets that were encrypted with it, such as server "+
			"certificates, tenant CAs, devices' private keys, passwords of targets and second factors.\n", done.MissingKey)
	}
	if done.DevicesWithLostKeys > 0 {
		fmt.Fprintf(s.Err, "The pre-shared keys of %s were discarded. Set them again, for example with dormouse devices import --update. "+
			"Use a list with the current keys, because the server no longer recognizes those that you had replaced.\n",
			human.Count(int64(done.DevicesWithLostKeys), "device"))
	}
	fmt.Fprintf(s.Out, "DTLS sessions: %d restored, %d dropped.\n", done.Sessions, done.SessionsDropped)
	fmt.Fprintf(s.Out, "Queued operations: %d stay queued", done.Operations)
	if done.OperationsFailed > 0 {
		fmt.Fprintf(s.Out, ", %d marked as FAILED because they may already have run%s (--rerun-operations "+
			"keeps them queued)", done.OperationsFailed, when)
	}
	if done.BulkStopped > 0 {
		fmt.Fprintf(s.Out, ".\nBulk operations: %d stopped because they may have continued%s", done.BulkStopped, when)
	}
	if done.CampaignsPaused > 0 {
		fmt.Fprintf(s.Out, ".\nCampaigns: %d paused; you can continue each with dormouse campaigns resume, which needs "+
			"--rerun-operations if the campaign's operation has a side effect", done.CampaignsPaused)
	}
	for _, line := range system.SummarizePauses(done.DefinitionsPaused) {
		fmt.Fprint(s.Out, ".\n", line)
	}
	if done.PlainBootstrapsClosed > 0 {
		fmt.Fprintf(s.Out, ".\nUnencrypted bootstrap: closed for %s whose key may have come into use%s; for devices that are not "+
			"in service yet, open it with dormouse credentials allow-bootstrap --unused", human.Count(int64(done.PlainBootstrapsClosed), "device"), when)
	}
	if done.TokensEnded > 0 {
		fmt.Fprintf(s.Out, ".\nAPI tokens: %d ended because they may have been revoked%s; create new ones with dormouse tokens add "+
			"(--keep-tokens keeps them valid)", done.TokensEnded, when)
	}
	if done.UsersWithoutRecoveryCodes > 0 {
		fmt.Fprintf(s.Out, ".\nSecond factors: the recovery codes of %s ended because they may have been used%s; setting up a factor "+
			"again gives new codes", human.Count(int64(done.UsersWithoutRecoveryCodes), "user"), when)
	}
	fmt.Fprintln(s.Out, ".")
}

func (s System) printStartCommand(l *config.Loaded, shards ids.Shards) {
	start := "dormouse"
	for _, flag := range []struct{ name, value string }{{"config", l.File}, {"data", l.Config.Data}, {"seal-key-file", l.Config.SealKeyFile}} {
		if flag.value != "" {
			start += " --" + flag.name + " " + shown(flag.value)
		}
	}
	if int(shards) != l.Config.Shards {
		start += fmt.Sprint(" --shards ", shards)
	}
	fmt.Fprintf(s.Out, "\nStart this node first, without --join. Then add the other nodes with empty data directories.\n\n  %s\n", start)
}
