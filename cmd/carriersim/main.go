// Command carriersim simulates carriers for demos and tests.
package main

import (
	"waybill/app/cli/carriersim"
	"waybill/internal/command"
)

func main() { command.Main(carriersim.Run) }
