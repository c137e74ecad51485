// Command dormouse runs one node of the LwM2M server, and provides the command line tools to manage the
// server.
package main

import "dormouse/node/app/program"

func main() { program.Main() }
