// Package guidetest checks the README and the guides of the manual by following them. Its tests take the
// shell commands straight from the Markdown, run them in an empty folder, and compare their output with the
// output that the page shows. Each page runs in a network namespace of its own, so the commands can use the
// default ports exactly as they are written.
//
// The package contains only tests.
package guidetest
