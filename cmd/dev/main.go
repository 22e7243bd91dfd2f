// Command dev runs the demo, a local stack or a private Postgres server.
package main

import "waybill/internal/cli/dev"

func main() { dev.Main() }
