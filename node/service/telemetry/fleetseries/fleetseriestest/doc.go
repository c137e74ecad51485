// Package fleetseriestest tests package fleetseries on stored measurements.
package fleetseriestest
