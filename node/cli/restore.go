package cli

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"os/signal"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"dormouse/node/backup"
	"dormouse/node/config"
	"dormouse/persistence/archive"
	"dormouse/persistence/seal"
)

const restoreUsage = `Usage:
  dormouse restore FILE|DIR|- [--data DIR] [--seal-key-file FILE]

Makes the data directory of a new cluster's first node from a backup. No node runs
meanwhile. Then start that node without --join, and let any number of empty nodes join it.
Of a directory the newest backup is taken; name a .json file in it for an older one.
A dash reads a backup file from standard input; the data directory then needs room for that, too.

  --data DIR            the data directory, which holds no data yet (DORMOUSE_DATA)
  --seal-key-file FILE  the seal key of the old cluster (DORMOUSE_SEAL_KEY_FILE or
                        DORMOUSE_SEAL_KEY; else seal.key in the data directory)
  --config FILE         take both from the node's YAML file (DORMOUSE_CONFIG)
  --dry-run             decrypt and read the whole backup, and write nothing
  --drop-sessions       leave DTLS sessions out, so that devices make new handshakes;
                        use it for a copy beside a cluster that still runs
  --rerun-operations    keep queued execute, create, delete and coap commands, and all bulk
                        operations. Without it they fail, because they may have run after
                        the backup
`

// Restore runs `dormouse restore` with the arguments behind it.
func Restore(args []string, system System) int {
	return system.status("restore", restoreUsage, system.restore(args))
}

func (s System) restore(args []string) error {
	o := backup.RestoreOptions{Now: time.Now()}
	flags := flag.NewFlagSet("restore", flag.ContinueOnError)
	flags.BoolVar(&o.DropSessions, "drop-sessions", false, "")
	flags.BoolVar(&o.RerunOperations, "rerun-operations", false, "")
	dry, settings := flags.Bool("dry-run", false, ""), s.nodeFlags(flags)
	path, err := backupArgument(flags, args)
	if err != nil {
		return err
	}
	if _, typed := s.terminal(); typed && path == "-" {
		return wrong("the standard input is a terminal: redirect a backup file to it")
	}
	loaded, err := config.Load(*settings)
	if err != nil {
		return err
	}
	b, err := s.openBackup(path, loaded.Config.Data, *dry)
	if err != nil {
		return err
	}
	defer b.Close()
	o.Dir = loaded.Config.Data
	if o.Ring, err = restoreKey(loaded.Config, b); err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if *dry {
		if err = backup.DryRun(ctx, b, o); err == nil {
			fmt.Fprintf(s.Out, "The key fits, and %s is whole. Nothing was written.\n", describeBackup(b.Manifest))
		}
		return err
	}
	done, err := backup.Restore(ctx, b, o)
	if err != nil {
		return fmt.Errorf("nothing was restored: %w", err)
	}
	s.tellRestored(b, done, loaded)
	return nil
}

// openBackup opens a path, or the standard input for a dash. That is copied to the disk of the
// data directory, because the temporary directory may be memory. A dry run leaves data alone.
func (s System) openBackup(path, data string, dry bool) (b *archive.Backup, err error) {
	switch {
	case path != "-":
		b, err = archive.Open(path)
	case dry:
		b, err = archive.OpenStream(s.In, os.TempDir())
	default:
		release, refused := backup.Claim(data)
		if refused != nil {
			return nil, fmt.Errorf("nothing was restored: %w", refused)
		}
		b, err = archive.OpenStream(s.In, data)
		err = errors.Join(err, release())
	}
	if err != nil && path == "-" {
		return nil, fmt.Errorf("standard input: %w", err)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", path, err)
	}
	return b, nil
}

// nodeFlags adds the settings that a restore shares with the node, and collects them for
// config.Load, so that both read them alike.
func (s System) nodeFlags(flags *flag.FlagSet) *config.Sources {
	sources := &config.Sources{ReadFile: os.ReadFile}
	for _, name := range []string{"config", "data", "seal-key-file"} {
		flags.Func(name, "", func(value string) error {
			sources.Args = append(sources.Args, "--"+name+"="+value)
			return nil
		})
	}
	for _, name := range []string{"DORMOUSE_CONFIG", "DORMOUSE_DATA", "DORMOUSE_SEAL_KEY_FILE", "DORMOUSE_SEAL_KEY"} {
		if value := s.Getenv(name); value != "" {
			sources.Environ = append(sources.Environ, name+"="+value)
		}
	}
	return sources
}

func restoreKey(c config.Config, b *archive.Backup) (*seal.Ring, error) {
	if c.SealKey != "" {
		return seal.Parse(strings.ReplaceAll(c.SealKey.Reveal(), ",", "\n"))
	}
	ring, err := seal.Load(first(c.SealKeyFile, filepath.Join(c.Data, "seal.key")))
	if c.SealKeyFile == "" && errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("the backup is encrypted: name the old cluster's seal key (fingerprint %s) with --seal-key-file. "+
			"A node that was given none made seal.key in its data directory", shown(strings.Join(b.Keys, ", ")))
	}
	return ring, err
}

func (s System) tellRestored(b *archive.Backup, done backup.Restored, l *config.Loaded) {
	fmt.Fprintf(s.Out, "Restored %s into %s.\n", describeBackup(b.Manifest), l.Config.Data)
	if done.MissingKey != "" {
		fmt.Fprintf(s.Err, "Some devices cannot connect: their keys are sealed under the key with fingerprint %s. "+
			"Add it to the key file, and restore again.\n", done.MissingKey)
	}
	fmt.Fprintf(s.Out, "DTLS sessions: %d go on, %d dropped.\n", done.Sessions, done.SessionsDropped)
	fmt.Fprintf(s.Out, "Queued operations: %d stay queued", done.Operations)
	if done.OperationsFailed > 0 {
		fmt.Fprintf(s.Out, ", %d FAILED because they may have run after the backup (--rerun-operations keeps them)", done.OperationsFailed)
	}
	if done.BulkStopped > 0 {
		fmt.Fprintf(s.Out, ".\nBulk operations: %d stopped because they may have gone on after the backup", done.BulkStopped)
	}
	start := "dormouse"
	for _, f := range [][2]string{{"config", l.File}, {"data", l.Config.Data}, {"seal-key-file", l.Config.SealKeyFile}} {
		if f[1] != "" {
			start += " --" + f[0] + " " + shown(f[1])
		}
	}
	if int(b.DeviceShards()) != l.Config.Shards {
		start += fmt.Sprint(" --shards ", b.DeviceShards())
	}
	fmt.Fprintf(s.Out, ".\n\nStart this node first, without --join. Other nodes join it with empty data.\n\n  %s\n", start)
}
