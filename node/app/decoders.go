package app

import (
	"fmt"
	"strings"

	"dormouse/codec/decoder"
	"dormouse/node/decoders"
	"dormouse/node/system"
)

// allowedTargets returns the networks of --outbound-targets, and those of a service's own setting.
func (a *App) allowedTargets(own string) (decoder.Targets, error) {
	text := strings.Trim(a.config.OutboundTargets+","+own, ",")
	if text == "" {
		return nil, nil
	}
	return decoder.ParseTargets(text)
}

// newDecoders joins decoder services to the mappings that name them.
func (a *App) newDecoders(group *system.Group) (err error) {
	targets, err := a.allowedTargets(a.config.DecoderTargets)
	if err != nil {
		return fmt.Errorf("app: decoder-targets or outbound-targets: %w", err)
	}
	a.decoders = decoders.New(decoders.Options{
		Env: a.env, Door: a.door, Group: group, Level: a.formats.Level, Logger: a.logger,
		Guard: decoders.Guard{Targets: targets}, Uses: a.protocols.Decoded,
	})
	a.protocols.Decode(a.decoders.Names)
	return nil
}

func (a *App) measureDecoders() {
	for kind, read := range map[string]func(decoders.Stats) uint64{
		"answered": func(s decoders.Stats) uint64 { return s.Answered },
		"refused":  func(s decoders.Stats) uint64 { return s.Refused },
		"failed":   func(s decoders.Stats) uint64 { return s.Failed },
	} {
		a.metrics.CounterOf("decoder_calls_total", "Values that were sent to decoders.", "kind", kind, func() float64 { return float64(read(a.decoders.Stats())) })
	}
	a.metrics.Gauge("decoder_calls_under_way", "Values that decoder services have at the moment.", func() float64 { return float64(a.decoders.Stats().UnderWay) })
}
