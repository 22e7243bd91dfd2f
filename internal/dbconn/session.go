package dbconn

// DescribeSession is an SQL expression that names the session in a row of pg_stat_activity for an operator. It omits
// the query, which may contain personal data. Postgres hides the start of another role's transaction from ordinary roles.
const DescribeSession = `format('session %s (application %L, user %s, %s)', pid, application_name, usename, coalesce(
	'transaction open for ' || date_trunc('second', clock_timestamp() - xact_start), 'age visible only with pg_read_all_stats'))`
