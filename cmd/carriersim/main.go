// Command carriersim simulates carriers for demos and tests.
package main

import (
	"waybill/internal/cli/carriersim"
	"waybill/internal/platform/command"
)

func main() { command.Main(carriersim.Run) }
