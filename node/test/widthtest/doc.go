// Package widthtest times every list, export, import, bulk change and page of the real program at several sizes of the
// fleet, so that no part of the product is slow only because nobody has measured it. `make width` runs the benchmark.
//
// The jobs have two sources. Each page, and each GET route whose parameters have examples, gets a job automatically.
// All other jobs are written in testdata/jobs.yaml. A quick test fails for a route, command or page that has neither
// a job nor a reason in testdata/untimed.yaml.
//
// The package contains only tests.
package widthtest
