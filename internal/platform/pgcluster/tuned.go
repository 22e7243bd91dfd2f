package pgcluster

// Tuned are what a careful operator sets on a small machine of its own, for measurements: docs/performance.md
// says why each. Everything that keeps commits safe is as Postgres has it.
func Tuned() map[string]string {
	return map[string]string{
		"wal_level":          "replica", // for backups and standbys
		"max_wal_senders":    "10",
		"shared_buffers":     "2GB",
		"max_wal_size":       "8GB",
		"checkpoint_timeout": "15min",
		"wal_compression":    "on",
		"jit":                "off",
		// Its vacuum takes a fifth of a processor for longer, and not half of one for some seconds of each minute.
		"autovacuum_vacuum_cost_delay": "5ms",
	}
}
