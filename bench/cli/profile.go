package cli

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"dormouse/bench/scenario"
	"dormouse/bench/scenario/runner"
	"dormouse/internal/util/cmdtree"
	"dormouse/internal/util/human"
)

// profileFlags ask for a CPU profile of one phase of a scenario.
type profileFlags struct {
	file, phase string
	length      time.Duration
}

func (f *profileFlags) define(flags *cmdtree.FlagSet) {
	flags.StringVar(&f.file, "profile", "", "write a CPU profile of the node that --spawn starts to this `FILE`; requires --profile-phase")
	flags.StringVar(&f.phase, "profile-phase", "", "`NAME` of the phase with which the CPU profile begins; "+
		"if the phase restarts the node, the profile begins when the node listens again")
	flags.Var(human.DurationFlag(&f.length, 20*time.Second), "profile-for", "length of the CPU profile, in whole seconds")
}

// read checks the flags against the scenario.
func (f *profileFlags) read(s *scenario.Scenario, spawned bool) (p runner.Profile, err error) {
	switch {
	case f.file == "" && f.phase == "":
		return p, nil
	case f.file == "" || f.phase == "":
		return p, errors.New("--profile and --profile-phase must be used together")
	case !spawned:
		return p, errors.New("--profile requires --spawn")
	case f.length < time.Second || f.length%time.Second != 0:
		return p, errors.New("--profile-for must be a whole number of seconds, and at least 1s")
	case !slices.ContainsFunc(s.Phases, func(p *scenario.Phase) bool { return p.Name == f.phase }):
		return p, fmt.Errorf("--profile-phase: the scenario has no phase %q", f.phase)
	}
	return runner.Profile{Phase: f.phase, Length: f.length, File: f.file}, nil
}
