// Command dormouse-bench simulates devices, and measures a dormouse from outside.
package main

import "dormouse/bench/cli"

func main() { cli.Main() }
