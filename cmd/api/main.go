// Command api serves the HTTP API and administers the database.
package main

import (
	"waybill/app/cli/api"
	"waybill/internal/command"
)

func main() { command.Main(api.Run) }
