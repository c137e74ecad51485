// Package usertext suggests corrections for misspelt names.
package usertext
