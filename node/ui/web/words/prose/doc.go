// Package prose turns values into text for people to read. It formats JSON values, chooses between singular
// and plural, and shortens long texts. Package words formats numbers and times.
package prose
