// Package causes groups the problems of a file's rows by their cause, so that a report can state each cause once.
package causes

import (
	"cmp"
	"slices"
	"strconv"
	"unicode"
	"unicode/utf8"
)

const (
	// MaxExamples is the number of problems that a group keeps.
	MaxExamples = 5
	// maxGroups bounds the groups of a Tally. Problems with further causes belong to no group.
	maxGroups = 100
)

// Group is a set of problems of the type T that have the same cause.
type Group[T any] struct {
	Count int
	Rows  []int // the lowest ones, in ascending order
	First []T   // the problems of these rows
}

// Tally collects problems in any order, in bounded memory. The zero value is ready to use.
type Tally[T any] struct {
	groups []*Group[T]
	byKey  map[string]*Group[T]
	key    []byte
}

// Add counts a problem. Two messages have the same cause if they differ only in quoted texts, numbers and punctuation.
func (t *Tally[T]) Add(row int, message string, problem T) {
	t.key = appendWords(t.key[:0], message)
	g := t.byKey[string(t.key)]
	if g == nil && len(t.groups) == maxGroups {
		return
	}
	if g == nil {
		g = t.addGroup()
	}
	g.Count++
	place, _ := slices.BinarySearch(g.Rows, row+1)
	if place < MaxExamples {
		kept := min(len(g.Rows), MaxExamples-1)
		g.Rows = slices.Insert(g.Rows[:kept], place, row)
		g.First = slices.Insert(g.First[:kept], place, problem)
	}
}

func (t *Tally[T]) addGroup() *Group[T] {
	if t.byKey == nil {
		t.byKey = map[string]*Group[T]{}
	}
	g := &Group[T]{}
	t.byKey[string(t.key)] = g
	t.groups = append(t.groups, g)
	return g
}

// Groups returns the groups in the order of their first rows.
func (t *Tally[T]) Groups() []*Group[T] {
	return slices.SortedStableFunc(slices.Values(t.groups), func(a, b *Group[T]) int { return cmp.Compare(a.Rows[0], b.Rows[0]) })
}

// appendWords appends the letters that a message has outside its quoted texts.
func appendWords(dst []byte, message string) []byte {
	for message != "" {
		r, length := utf8.DecodeRuneInString(message)
		if unicode.IsLetter(r) {
			dst = append(dst, message[:length]...)
		}
		if r == '"' {
			quoted, _ := strconv.QuotedPrefix(message) // it is empty for a single quote
			length = max(length, len(quoted))
		}
		message = message[length:]
	}
	return dst
}
