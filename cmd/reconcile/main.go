// Command reconcile compares carrier invoices with the labels that Waybill bought.
package main

import (
	"waybill/app/cli/reconcile"
	"waybill/internal/command"
)

func main() { command.Main(reconcile.Run) }
