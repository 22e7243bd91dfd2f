// Command worker buys labels and delivers webhooks.
package main

import (
	"waybill/app/cli/worker"
	"waybill/internal/command"
)

func main() { command.Main(worker.Run) }
