package speed

import (
	"context"
	"errors"
	"fmt"

	"dormouse/bench/api"
	"dormouse/bench/load"
	"dormouse/bench/server"
)

// subject is a program under measurement, with its devices. It starts when it is first measured.
type subject struct {
	options *Options
	command []string
	nodes   *server.Nodes
	devices *load.Generator
}

const (
	setupInFlight = 256
	mostFailed    = 0.001 // share of the exchanges; refusals are cheap, and would flatter
)

// measure returns nil where there is no program, or it lacks the feature.
func (s *subject) measure(ctx context.Context, g Goal) (*load.Result, error) {
	if len(s.command) == 0 {
		return nil, nil
	}
	r, err := s.run(ctx, g)
	switch {
	case errors.Is(err, api.ErrNoDeviceTypes):
		return nil, nil
	case err != nil:
		return nil, fmt.Errorf("%s: %w", s.command[0], err)
	case r.Failed() > mostFailed:
		return nil, fmt.Errorf("%s: too many exchanges failed: %s", s.command[0], &r)
	}
	return &r, nil
}

func (s *subject) run(ctx context.Context, g Goal) (r load.Result, err error) {
	o := s.options
	if s.nodes == nil {
		r, err = s.start(ctx, g.Nodes)
		if err != nil || g.Kind == load.Register {
			return r, err
		}
	}
	if _, err := s.devices.Once(ctx, load.Update, 0, o.Hot, setupInFlight); err != nil { // wakes them
		return r, err
	}
	traffic := load.Traffic{Kind: g.Kind, Hot: o.Hot, InFlight: g.InFlight, Rate: g.Rate, Duration: o.Duration}
	if g.Kind == load.Notify {
		return s.notify(ctx, traffic)
	}
	return s.devices.Run(ctx, traffic)
}

// start starts the nodes, and registers the devices.
func (s *subject) start(ctx context.Context, count int) (r load.Result, err error) {
	o := s.options
	if s.nodes, err = server.StartNodes(ctx, server.NodesOptions{Program: s.command[0], Flags: s.command[1:], Count: count, Dir: o.Dir}); err != nil {
		return r, err
	}
	addresses := s.nodes.CoAP()
	s.devices, err = load.Open(load.Options{Target: addresses[0], Others: addresses[1:], Spray: true, Devices: o.Devices, Watch: s.nodes})
	if err != nil {
		return r, err
	}
	return s.devices.Register(ctx, 0, o.Devices, setupInFlight)
}

// notify measures notifications that become measurements.
func (s *subject) notify(ctx context.Context, t load.Traffic) (r load.Result, err error) {
	base := s.nodes.List()[0].API()
	if err := api.MapTemperature(ctx, base); err != nil {
		return r, err
	}
	if err := s.devices.Observe(ctx, base, t.Hot); err != nil {
		return r, err
	}
	if r, err = s.devices.Run(ctx, t); err != nil {
		return r, err
	}
	return r, api.ExpectTemperatures(ctx, base)
}

func (s *subject) close() (err error) {
	if s.devices != nil {
		err = s.devices.Close()
	}
	if s.nodes != nil {
		err = errors.Join(err, s.nodes.Close())
	}
	return err
}
