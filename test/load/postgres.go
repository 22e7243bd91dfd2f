package load

// PostgresSettings tunes a small dedicated server for measurements. Durability is unchanged.
func PostgresSettings() map[string]string {
	return map[string]string{
		"wal_level":          "replica", // for backups and standbys
		"max_wal_senders":    "10",
		"shared_buffers":     "2GB",
		"max_wal_size":       "8GB",
		"checkpoint_timeout": "15min",
		"wal_compression":    "on",
		"jit":                "off",
		// Spreads vacuum out: 20% of a CPU for longer, instead of bursts of 50%.
		"autovacuum_vacuum_cost_delay": "5ms",
	}
}
