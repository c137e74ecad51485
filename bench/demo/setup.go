package demo

import (
	"context"
	"embed"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"dormouse/bench/device"
	"dormouse/bench/device/fota"
	"dormouse/bench/device/objects"
	"dormouse/bench/device/secure"
)

// files holds the example folder for `dormouse apply`, and the plan of the campaign.
//
//go:embed config campaign.yaml
var files embed.FS

// setupCommands prepare an empty node for the meters.
var setupCommands = []struct{ user, line string }{
	{platformAdmin, "tenants add " + tenant},
	{platformAdmin, "users add admin tenant-admin --tenant " + tenant},
	{townAdmin, "apply config"},
	{townAdmin, "devices import meters.csv"},
	{townAdmin, "users add technician operator --group Riverside"},
	{townAdmin, "firmware add simulated-meter " + badRelease + " firmware.bin"},
}

// setUp configures the node and adds the meters, with the commands that an operator would use.
func (n *node) setUp(ctx context.Context, t town) error {
	image := "version=" + badRelease + "\n" + strings.Repeat("simulated image\n", 1024)
	if err := errors.Join(
		os.CopyFS(n.folder, files),
		os.WriteFile(filepath.Join(n.folder, "meters.csv"), t.spreadsheet(n.keys(), n.bootstrapKeys(), "coaps://"+n.CoAPS().String()), 0o600),
		os.WriteFile(filepath.Join(n.folder, "firmware.bin"), []byte(image), 0o600),
	); err != nil {
		return err
	}
	for _, c := range setupCommands {
		if _, err := n.command(ctx, c.user, c.line); err != nil {
			return err
		}
	}
	return nil
}

// keys returns the meters' pre-shared keys, which differ in each run.
func (n *node) keys() secure.Credentials { return secure.Credentials{Seed: n.password} }

// bootstrapKeys returns the keys with which the meters leave the factory. They get the others by bootstrap, so that a
// visitor can rotate them.
func (n *node) bootstrapKeys() secure.Credentials {
	return secure.Credentials{Seed: n.password, Identity: "bootstrap-{endpoint}"}
}

// runMeters simulates the meters until the context ends.
func (n *node) runMeters(ctx context.Context, t town) error {
	const installationFailed = 8 // a value of /5/0/5
	return device.RunFleet(ctx, device.FleetOptions{
		Address: n.CoAPS().String(), Security: &device.Security{Credentials: n.bootstrapKeys()},
		N: len(t), Prefix: endpointPrefix, Ramp: 8 * time.Second, Grace: time.Millisecond,
		Options: device.Options{
			Objects:   []uint16{4, 5, objects.WaterMeter, objects.Rate},
			Every:     time.Hour,
			Bootstrap: "coaps://" + n.BootstrapCoAPS().String(),
			Queue:     true,
			Awake:     3 * awakeTime, // longer than the server assumes, in case a busy machine delays a request
			Models:    models,
			Firmware:  fota.Options{Fail: installationFailed, Models: []string{failingModel}},
			Logger:    func(endpoint string) device.Logger { return t.find(endpoint) },
		},
	}, io.Discard)
}

// awaitHistory returns when the node has stored the history of every meter.
func (n *node) awaitHistory(ctx context.Context, t town) error {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	for _, m := range t {
		select {
		case <-m.uploaded:
		case <-ctx.Done():
			return fmt.Errorf("the meter %s could not upload its readings (%w); the node's output was: %s", m.endpoint(), ctx.Err(), n.Said())
		}
	}
	return nil
}

// startCampaign starts the rollout of the bad release, and returns the campaign's ID.
func (n *node) startCampaign(ctx context.Context) (string, error) {
	output, err := n.command(ctx, townAdmin, "campaigns create campaign.yaml --start")
	id, _, _ := strings.Cut(output, "\n")
	return id, err
}
