// Package commandform reads device commands from a posted form, and warns about those that are
// hazardous.
package commandform
