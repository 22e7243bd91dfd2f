// Command waybill combines all of Waybill's programs in one binary.
package main

import (
	"waybill/internal/cli/root"
	"waybill/internal/platform/command"
)

func main() { command.Main(root.Run) }
