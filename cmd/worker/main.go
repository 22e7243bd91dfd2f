// Command worker buys labels and delivers webhooks.
package main

import (
	"waybill/internal/cli/worker"
	"waybill/internal/platform/command"
)

func main() { command.Main(worker.Run) }
