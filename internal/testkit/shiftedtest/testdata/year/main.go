// Command year prints the year, and the whole days for which it has been running, for each byte of its input.
package main

import (
	"fmt"
	"os"
	"time"
)

func main() {
	for began := time.Now(); ; {
		if _, err := os.Stdin.Read(make([]byte, 1)); err != nil {
			return
		}
		fmt.Println(time.Now().Year(), int(time.Since(began).Hours()/24))
	}
}
