package speed

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"dormouse/bench/api"
)

// slowestBurst is the messages per second that a profile allows for. A node wants to know
// the length of a profile at its start.
const slowestBurst = 5000

// startProfiles saves a CPU profile of each node, for a burst and the sleep after it, in
// files like send-1nodes-program-round1-node0.pprof. start runs a task in the background.
func (f *fleet) startProfiles(ctx context.Context, g Goal, round int, start func(task func() error)) {
	dir := f.options.Profiles
	if dir == "" {
		return
	}
	length := f.options.Sleep + time.Duration(1+f.size/slowestBurst)*time.Second
	if g.Rate > 0 {
		length = f.options.Duration
	}
	for i, node := range f.nodes.List() {
		name := fmt.Sprintf("%v-%dnodes-%s-round%d-node%d.pprof", cmp.Or(string(g.Case), g.Kind.String()), g.Nodes, f.role, round+1, i)
		start(func() error {
			if err := os.MkdirAll(dir, 0o777); err != nil {
				return err
			}
			profile, err := api.CPUProfile(ctx, node.API(), length)
			if err != nil {
				return f.blame(err)
			}
			return os.WriteFile(filepath.Join(dir, name), profile, 0o666)
		})
	}
}
