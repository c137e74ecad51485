// Package prose has helpers for writing sentences, such as choosing between singular and plural or
// shortening a long text. Package words formats numbers and times.
package prose
