// Command bench is dormouse-bench for `go build ./bench` and `go run ./bench`.
// bench/cmd/dormouse-bench is the same program under the name that `go install` needs.
package main

import "dormouse/bench/cli"

func main() { cli.Main() }
