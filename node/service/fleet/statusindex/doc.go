// Package statusindex finds the few operations that are unfinished or have failed among the many that have succeeded.
//
// Only background work writes the index, so creating and running an operation costs nothing extra. The index lists
// candidates: operations that were unfinished, or not successful, when they were last examined. No operation ever
// returns to one of these groups, so the lists can be too long but never too short. Operations after the last examined
// one all count as candidates. docs/formats/list-indexes.md describes the records.
package statusindex
