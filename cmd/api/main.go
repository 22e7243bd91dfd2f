// Command api serves the HTTP API and administers the database.
package main

import (
	"waybill/internal/cli/api"
	"waybill/internal/platform/command"
)

func main() { command.Main(api.Run) }
