// Command node is dormouse for `go build ./node` and `go run ./node`.
// node/cmd/dormouse is the same program under the name that `go install` needs.
package main

import "dormouse/node/program"

func main() { program.Main() }
