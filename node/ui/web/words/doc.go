// Package words puts times, figures and sizes into the words of the pages: 24 hours, the
// person's zone, thin spaces between thousands, units behind a space. All is pure.
//
// The code in prose*.go turns values into text for people to read. It formats JSON values, chooses between singular
// and plural, and shortens long texts. Package words formats numbers and times.
package words
