// Package deviceselection reads which devices a form applies to: those that were ticked in the device
// list, or all that match a search filter.
package deviceselection
