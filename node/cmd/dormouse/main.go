// Command dormouse is one node of the LwM2M server, and its command line.
package main

import "dormouse/node/program"

func main() { program.Main() }
