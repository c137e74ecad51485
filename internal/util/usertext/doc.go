// Package usertext copes with text as people save and type it: it decodes their files into UTF-8, and
// suggests corrections for misspelt names.
package usertext
