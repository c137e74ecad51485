package agedtest

import "fmt"

// Figures are printed at once, because the benchmarks take minutes and package testing truncates their logs.

func report(name string, value float64, unit string) {
	fmt.Printf("%-62s %12.2f %s\n", name, value, unit)
}

func reportAtMost(name string, value float64, unit string, goal float64) {
	report(name, value, fmt.Sprintf("%-5s at most %g: %s", unit, goal, outcomes[value <= goal]))
}

func reportAtLeast(name string, value float64, unit string, goal float64) {
	report(name, value, fmt.Sprintf("%-5s at least %g: %s", unit, goal, outcomes[value >= goal]))
}

var outcomes = map[bool]string{true: "met", false: "MISSED"}
