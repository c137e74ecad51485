package chaos

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"dormouse/bench/chaos/swarm"
	"dormouse/bench/server"
)

// Options of a Run. Program is needed.
type Options struct {
	Program string   // of the nodes
	Flags   []string // for every node, beside those that a run gives
	Dir     string   // for temporary files; "": the system's

	Nodes   int           // default 3; one runs without a cluster
	Devices int           // default 20 000
	Secure  float64       // share of the devices that speak DTLS, 0 to 1
	Late    float64       // share of the devices that come amid the faults
	Rate    int           // exchanges of the devices per second; default Devices/20
	Orders  int           // operations per second; default Rate/20
	Loss    float64       // share of the devices' answers to operations that are lost
	Observe int           // devices that are observed; default Devices/10, 1000 at most; negative: none
	For     time.Duration // how long there are faults; default 10 min
	Every   time.Duration // from one fault to the next; default 20 s
	Faults  []string      // names of FaultNames; nil: kill and stop
	Settle  time.Duration // how long operations may take to end afterwards; default 3 min

	// DataOut subscribes a webhook of the run to all values, and has its deliveries judged.
	DataOut bool

	AckTimeout time.Duration // of the devices; 0: 2 s
	Recovery   time.Duration // from a fault until all is well; 0: 5 s

	lasting time.Duration // how long a fault lasts that does; 0: as the seed says
	stray   int           // see history.Rules
	once    bool          // each of Faults comes once, in turn, however long that takes

	Seed     uint64    // 0: another one each time
	History  io.Writer // gets every event, a JSON object a line; nil: nobody
	Progress io.Writer // nil: none
	Log      io.Writer // gets what the nodes print; nil: nobody
}

func (o Options) withDefaults() (Options, error) {
	o.Nodes = cmp.Or(o.Nodes, 3)
	o.Devices = cmp.Or(o.Devices, 20_000)
	o.Rate = cmp.Or(o.Rate, max(o.Devices/20, 1))
	o.Orders = cmp.Or(o.Orders, max(o.Rate/20, 1))
	o.Observe = min(max(cmp.Or(o.Observe, min(o.Devices/10, 1000)), 0), o.Devices)
	o.For = cmp.Or(o.For, 10*time.Minute)
	o.Every = cmp.Or(o.Every, 20*time.Second)
	o.Settle = cmp.Or(o.Settle, 3*time.Minute)
	o.Recovery = cmp.Or(o.Recovery, 5*time.Second)
	if o.Faults == nil {
		o.Faults = []string{"kill", "stop"}
	}
	for _, name := range o.Faults {
		if !slices.Contains(FaultNames(), name) {
			return o, fmt.Errorf("chaos: unknown fault %q: it must be one of %s", name, strings.Join(FaultNames(), ", "))
		}
		if (name == awayName || name == awayKillName) && !o.DataOut {
			return o, fmt.Errorf("chaos: the fault %q requires --data-out", name)
		}
	}
	if o.DataOut {
		o.Flags = append([]string{"--outbound-targets", webhookHost}, o.Flags...)
	}
	switch {
	case o.Program == "":
		return o, fmt.Errorf("chaos: no server program is specified")
	case o.Nodes < 1 || o.Nodes > server.MostNodes:
		return o, fmt.Errorf("chaos: the number of nodes is %d, but must be between 1 and %d", o.Nodes, server.MostNodes)
	case o.Devices < 1 || o.Devices > swarm.MaxDevices:
		return o, fmt.Errorf("chaos: the number of devices is %d, but must be between 1 and %d", o.Devices, swarm.MaxDevices)
	case o.Orders < 0 || o.Orders > 10_000:
		return o, fmt.Errorf("chaos: the number of operations per second is %d, but must be between 0 and 10000", o.Orders)
	case o.For < 0 || o.Every <= 0 || o.Settle < 0 || o.AckTimeout < 0:
		return o, fmt.Errorf("chaos: --for (%v), --every (%v), "+
			"--settle (%v) and --ack-timeout (%v) must not be negative", o.For, o.Every, o.Settle, o.AckTimeout)
	}
	return o, nil
}
