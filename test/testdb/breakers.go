package testdb

// AgeBreakers is a statement that moves the times of all accounts' circuit breakers back by the interval $1.
const AgeBreakers = `
	UPDATE dispatch_accounts SET memory = memory || (
		SELECT coalesce(jsonb_object_agg(key, value::timestamptz - $1::interval), '{}') FROM jsonb_each_text(memory)
		WHERE value > '2' AND (key IN ('down_at', 'doubt_at', 'trial_at', 'next_probe') OR key = 'last_purchase' AND memory ? 'doubt_at')
	)`
