// Command dev runs the demo, a local stack or a private Postgres server.
package main

import "waybill/app/cli/dev"

func main() { dev.Main() }
