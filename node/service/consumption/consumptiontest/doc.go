// Package consumptiontest tests package consumption on stored measurements.
package consumptiontest
