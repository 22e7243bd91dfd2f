// Command reconcile compares carrier invoices with the labels that Waybill bought.
package main

import (
	"context"
	"os"
	"os/signal"
	"syscall"

	"waybill/internal/cli/reconcile"
)

func main() {
	ctx, cancel := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	status := reconcile.Run(ctx, os.Args[1:], os.Getenv, os.Stdout, os.Stderr)
	cancel()
	os.Exit(status)
}
