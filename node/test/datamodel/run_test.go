package datamodel

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"time"

	"dormouse/internal/util/ports"
	"dormouse/node/app/apptest"
)

// action is a kind of step. Its weight says how often it is chosen.
type action struct {
	weight int
	do     func(*world)
}

// step is an action with the seed of its choices. A step can run in any state of the world,
// so any part of a scenario is a scenario.
type step struct {
	do   func(*world)
	seed uint64
	// quick leaves out the random questions after the step.
	quick bool
}

func newSteps(seed uint64, count int, actions []action) []step {
	var urn []func(*world)
	for _, a := range actions {
		for range a.weight {
			urn = append(urn, a.do)
		}
	}
	r := rand.New(rand.NewPCG(seed, 0))
	steps := make([]step, count)
	for i := range steps {
		steps[i] = step{do: urn[r.IntN(len(urn))], seed: r.Uint64()}
	}
	return steps
}

// failure is a scenario after which the node differs from the model.
type failure struct {
	steps      []step // the last one failed
	scenario   []string
	difference string
}

func (f *failure) Error() string {
	return "after\n  " + strings.Join(f.scenario, "\n  ") + "\n" + f.difference
}

// run does the steps on a new node, and compares it with the model after each. A difference
// is returned as a *failure.
func run(program string, steps []step) (err error) {
	dir, err := os.MkdirTemp("", "datamodel")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	block, err := ports.Reserve(ports.Loopback)
	if err != nil {
		return err
	}
	defer block.Release()
	address := block.Address(0).String()
	w := &world{
		model: newModel(), node: newNode(program, dir, address), api: apptest.NewAPI(address),
		devices: map[*object]*device{}, start: time.Now().Truncate(time.Second).UnixMilli(),
	}
	defer func() {
		w.api.Close()
		err = errors.Join(err, w.node.stop())
	}()
	if err := w.node.start(); err != nil {
		return fmt.Errorf("starting the node: %w", err)
	}
	for _, o := range w.objects {
		if !o.isDevice {
			continue
		}
		if w.devices[o], err = newDevice(address, w.start-hour); err != nil {
			return err
		}
		defer w.devices[o].Close()
	}
	return w.play(steps)
}

func (w *world) play(steps []step) error {
	if err := catch(w.setUp); err != nil {
		return fmt.Errorf("setting up: %w", err)
	}
	for i, s := range steps {
		err := catch(func() {
			w.rand = rand.New(rand.NewPCG(s.seed, 0))
			s.do(w)
			w.rand = rand.New(rand.NewPCG(s.seed, 1))
			for _, t := range w.tenants {
				w.compareTenant(t)
			}
			if !s.quick {
				w.askQuestions()
			}
			// More questions at the end let a shrunk scenario find the same difference again.
			for n := 0; i == len(steps)-1 && n < 20; n++ {
				w.askQuestions()
			}
		})
		if err != nil {
			scenario := strings.Split(w.withLabels(strings.Join(w.scenario, "\n")), "\n")
			return &failure{steps[:i+1], scenario, w.withLabels(err.Error())}
		}
	}
	return nil
}

func (w *world) setUp() {
	w.defineObject()
	for _, t := range w.tenants[1:] {
		w.createTenant(t)
	}
}

// shrink leaves out runs of steps, ever shorter ones, as long as the scenario still fails and
// there is time.
func shrink(program string, f *failure, limit time.Duration) *failure {
	deadline := time.Now().Add(limit)
	for i := range f.steps {
		f.steps[i].quick = true
	}
	for size := len(f.steps) / 2; size > 0; {
		before := len(f.steps)
		for end := len(f.steps) - 1; end > 0 && time.Now().Before(deadline); end = min(end-size, len(f.steps)-1) {
			var shorter *failure
			if errors.As(run(program, slices.Concat(f.steps[:max(0, end-size)], f.steps[end:])), &shorter) {
				f = shorter
			}
		}
		if size > 1 || len(f.steps) == before {
			size /= 2
		}
	}
	return f
}
