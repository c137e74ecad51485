package speed

import (
	"context"
	"io"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/load"
)

// Options of Run. Program, Goals, Rounds, Duration, Echo and Progress are always needed.
type Options struct {
	Program, Against []string // each with its flags
	Dir              string   // where data directories are made
	Goals            []Goal
	Rounds           int
	Devices          int           // that register in each round
	Hot              int           // of them take part in the other rows, and stay awake
	Duration         time.Duration // of a measurement; the echo takes half of it
	Echo             func(context.Context, echo.Options) (echo.Report, error)
	Progress         io.Writer

	// The rest is for the rows of sleepers.
	Sleepers        int           // the size of the fleet
	AgainstSleepers int           // that of the other program's fleet; 0: the same
	Sleep           time.Duration // the silence before each message; 0: the endpoints stay in memory
	Fresh           bool          // each round of each row has new nodes and a new fleet
	Profiles        string        // the directory for the nodes' CPU profiles; "": none are taken
}

// Goal is an exchange under a load, and the CPU time that it may take on all nodes together.
type Goal struct {
	Name     string        `json:"name"`
	Nodes    int           `json:"nodes"`
	Kind     load.Kind     `json:"-"`
	Asleep   bool          `json:"asleep,omitempty"` // each device of a sleeping DTLS fleet sends one message
	Case     Case          `json:"case,omitempty"`   // of a Send from sleep; "": one calm value
	InFlight int           `json:"inFlight,omitempty"`
	Rate     int           `json:"rate,omitempty"`
	Multiple float64       `json:"mostMultiple,omitempty"` // of the echo; 0: no such goal
	CPU      time.Duration `json:"mostCPU,omitempty"`      // 0: no such goal
	Quotient float64       `json:"mostQuotient,omitempty"` // of the other program's; 0: no worse, beyond noise
	Sends    float64       `json:"mostSends,omitempty"`    // the CPU time in Sends of one value; 0: no such goal
	Written  int64         `json:"mostWritten,omitempty"`  // bytes to disk; 0: no such goal
}

// Goals are those of the project, in the order of their measurements. Their quotients are set
// against release 0.6.0. Two thirds of the datagrams arrive at a wrong node of three.
// Notifications come last in a fleet, so that no other row pays for observations.
var Goals = []Goal{
	{Name: "Send from sleep, stored", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Quotient: 0.75},
	{Name: "Update from sleep", Nodes: 1, Kind: load.Update, Asleep: true, InFlight: 512},
	{Name: "notification from sleep, stored", Nodes: 1, Kind: load.Notify, Asleep: true, InFlight: 512, Quotient: 0.75},
	{Name: "eight series in a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: EightSeries, Sends: 2},
	{Name: "upload of 96 readings", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: Upload, Sends: 6, Written: 3000},
	{Name: "alarm kept open by a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: OpenAlarm},
	{Name: "values of 4 resources in a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: SeveralValues},
	{Name: "times of 4 readings in a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: OwnTimes},
	{Name: "webhook gets a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: Webhook},
	{Name: "undefined resource in a Send", Nodes: 1, Kind: load.Send, Asleep: true, InFlight: 512, Case: Undefined},
	{Name: "3 nodes: Send from sleep, stored", Nodes: 3, Kind: load.Send, Asleep: true, InFlight: 512, Quotient: 0.9},
	{Name: "3 nodes: Update from sleep", Nodes: 3, Kind: load.Update, Asleep: true, InFlight: 512},
	{Name: "3 nodes: notification from sleep, stored", Nodes: 3, Kind: load.Notify, Asleep: true, InFlight: 512},

	{Name: "Register", Nodes: 1, Kind: load.Register, InFlight: 256, CPU: 35 * time.Microsecond},
	{Name: "Update, 256 in flight", Nodes: 1, Kind: load.Update, InFlight: 256, Multiple: 2.2},
	{Name: "Update, 12000/s", Nodes: 1, Kind: load.Update, Rate: 12_000},
	{Name: "Update, 2000/s", Nodes: 1, Kind: load.Update, Rate: 2000},
	{Name: "notification, stored, 10000/s", Nodes: 1, Kind: load.Notify, Rate: 10_000},
	{Name: "3 nodes: Register", Nodes: 3, Kind: load.Register, InFlight: 256, CPU: 110 * time.Microsecond},
	{Name: "3 nodes: Update, 1024 in flight", Nodes: 3, Kind: load.Update, InFlight: 1024, Multiple: 7},
	{Name: "3 nodes: Update, 256 in flight", Nodes: 3, Kind: load.Update, InFlight: 256, Multiple: 11},
}

// mostGrowth is the goal of the quotient where the fleets of the two programs differ in size.
const mostGrowth = 1.5
