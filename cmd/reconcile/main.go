// Command reconcile compares carrier invoices with the labels that Waybill bought.
package main

import (
	"waybill/internal/cli/reconcile"
	"waybill/internal/platform/command"
)

func main() { command.Main(reconcile.Run) }
