package program

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/signal"
	"syscall"

	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/release"
	"dormouse/node/app"
	"dormouse/node/cli"
	"dormouse/node/config"
	"dormouse/persistence/store"
)

// firstFlags ends the help with what somebody needs who starts a first node, or a second one on the same machine.
const firstFlags = `A node stores its data in --data, and listens at --http, --coap, --coaps,
--bootstrap-coap, --bootstrap-coaps, --firmware-http and --firmware-https.
`

// runNode reads the settings, and runs a node until it stops.
func runNode(args []string, system cli.System) error {
	level := new(slog.LevelVar)
	logger := newLogger(system.Err, level)
	c, err := readSettings(args, logger)
	switch {
	case errors.Is(err, config.ErrHelp):
		cli.Run("help", nil, system)
		_, err = fmt.Fprint(system.Out, firstFlags)
		return err
	case err != nil:
		return err
	}
	level.Set(c.LogLevel)
	first := firstPassword{out: system.Err, isTerminal: system.IsErrTerminal(), data: c.Data, logger: logger}
	return serve(c, app.Options{
		Logger: logger, Level: level, Version: release.Version, Announce: first.announce, OwnsProcess: true,
		Settings: func() (config.Config, error) { return readSettings(args, logger) },
	})
}

func init() {
	register(cmdtree.Command{
		Use: "config [FLAGS]", Short: "check and print the settings of a node", Flags: declareNodeFlags,
		Long: "Accepts the same flags as a node (see dormouse flags) and prints the resulting settings as YAML. " +
			"A comment shows where each value comes from. The exit status is 1 if any setting is invalid.",
	}, printConfig)
}

func printConfig(args []string, system cli.System) error {
	loaded, err := config.Load(config.System(args))
	if err != nil {
		return err
	}
	for _, w := range loaded.Warnings {
		fmt.Fprintln(system.Err, "dormouse:", w)
	}
	return loaded.Print(system.Out)
}

// readSettings loads the node's configuration from the flags, the environment and the configuration
// file, and logs any warnings. It is called at startup and at each reload.
func readSettings(args []string, logger *slog.Logger) (config.Config, error) {
	loaded, err := config.Load(config.System(args))
	if err != nil {
		return config.Config{}, err
	}
	for _, w := range loaded.Warnings {
		logger.Warn(w)
	}
	return loaded.Config, nil
}

// serve starts a node, and runs it until the process receives SIGINT or SIGTERM, the API requests a
// stop, or the node fails. SIGHUP reloads the settings. A member with damaged data starts again to rebuild itself.
func serve(c config.Config, o app.Options) error {
	stopping, restoreSignals := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer restoreSignals()
	context.AfterFunc(stopping, restoreSignals) // a second signal terminates the process immediately
	hangups := make(chan os.Signal, 1)
	signal.Notify(hangups, syscall.SIGHUP)
	o.Context = stopping
	for {
		err := runUntilStop(c, o, hangups)
		if err == nil {
			return nil
		}
		if errors.Is(err, store.ErrDamaged) {
			c = currentSettings(c, o)
		}
		err = app.Rebuild(c, o, store.WithAdvice(err))
		if stopping.Err() != nil && errors.Is(err, app.ErrInterrupted) {
			o.Logger.Info("the node was stopped by a signal before it finished starting", "reason", err)
			return nil
		}
		if err != nil {
			return err
		}
	}
}

// runUntilStop starts the node once, and returns when it has stopped.
func runUntilStop(c config.Config, o app.Options, hangups <-chan os.Signal) error {
	logger := o.Logger
	stopping := o.Context
	node, err := app.New(c, o)
	if err == nil {
		if err = node.Start(); err != nil {
			err = errors.Join(err, node.Stop())
		}
	}
	if err != nil {
		return err
	}
	for {
		select {
		case <-hangups:
			_ = node.Reload() // Reload logs its errors, and the node keeps running
		case <-stopping.Done():
			logger.Info("stopping", "reason", context.Cause(stopping).Error())
			return node.Stop()
		case err := <-node.Failed():
			if errors.Is(err, app.ErrStopAsked) {
				logger.Info("stopping the node, as requested through the API")
				return node.Stop()
			}
			logger.Error("the node is stopping because of a fatal error", "error", err)
			return errors.Join(err, node.Stop())
		}
	}
}

// currentSettings reads the settings again, because they may have been reloaded since the start. It returns the
// previous ones if the new ones are invalid, or name another data directory.
func currentSettings(previous config.Config, o app.Options) config.Config {
	c, err := o.Settings()
	if err != nil || c.Data != previous.Data {
		return previous
	}
	return c
}
