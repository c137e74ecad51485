// Package speed holds dormouse to its goals of CPU time per exchange. It measures a program
// and, in turns with it, another one, with a bare UDP echo of the same load between them:
//
//	round 1   program ─ echo ─ other        for each row, on new data
//	round 2   other ─ echo ─ program
//
// Medians of the rounds count. Package report has more kinds of exchanges, for one program.
package speed

import (
	"context"
	"io"
	"time"

	"dormouse/bench/echo"
	"dormouse/bench/load"
)

// Options of Run. All but Against and Dir are needed.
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
}

// Goal is an exchange under a load, and the CPU time that it may take on all nodes together.
type Goal struct {
	Name     string        `json:"name"`
	Nodes    int           `json:"nodes"`
	Kind     load.Kind     `json:"-"`
	InFlight int           `json:"inFlight,omitempty"`
	Rate     int           `json:"rate,omitempty"`
	Multiple float64       `json:"mostMultiple,omitempty"` // of the echo; 0: CPU is the goal
	CPU      time.Duration `json:"mostCPU,omitempty"`
}

// Goals are those of the project, in the order of their measurements. Datagrams go to any
// node, so that two thirds of them arrive at a wrong one of three.
var Goals = []Goal{
	{Name: "Register", Nodes: 1, Kind: load.Register, InFlight: 256, CPU: 35 * time.Microsecond},
	{Name: "Update, 256 in flight", Nodes: 1, Kind: load.Update, InFlight: 256, Multiple: 2.2},
	{Name: "Update, 12000/s", Nodes: 1, Kind: load.Update, Rate: 12_000, Multiple: 2.5},
	{Name: "Update, 2000/s", Nodes: 1, Kind: load.Update, Rate: 2000, Multiple: 3},
	{Name: "notification, stored, 10000/s", Nodes: 1, Kind: load.Notify, Rate: 10_000, Multiple: 5},
	{Name: "3 nodes: Register", Nodes: 3, Kind: load.Register, InFlight: 256, CPU: 110 * time.Microsecond},
	{Name: "3 nodes: Update, 1024 in flight", Nodes: 3, Kind: load.Update, InFlight: 1024, Multiple: 7},
	{Name: "3 nodes: Update, 256 in flight", Nodes: 3, Kind: load.Update, InFlight: 256, Multiple: 11},
}
