// Package formwalk submits every form of the web interface to a real node. It checks that a repeated submission does
// nothing twice, and that a form which was opened earlier does not undo a colleague's change. It also checks that
// errors call fields by their labels.
//
// The cases are in testdata, with one file for each area of node/ui. The type formCase describes their fields. The test
// fails if an action of a page has no case. The package also tests repetitions and conditional requests of the API
// across the nodes of a cluster. It contains only tests.
package formwalk
