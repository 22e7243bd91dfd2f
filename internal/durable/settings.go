package durable

// Settings holds what an operator knows about the database's storage. It is embedded in a command's settings.
type Settings struct {
	SynchronousStorage bool `name:"db-synchronous-storage" env:"WAYBILL_DB_SYNCHRONOUS_STORAGE" help:"Declare that the database keeps every acknowledged commit through a crash or a failover, as RDS Multi-AZ, Aurora and Neon do."`
}
