#!/bin/sh
# Starts the postgres service of docker-compose.yml. It saves the database's password in the volume that Waybill's
# containers read, and then runs the image's own entry point, which applies the password only to a new database.
set -eu
file=/var/lib/waybill-secrets/db-password
saved=
[ ! -e "$file" ] || saved=$(cat "$file")

# A database that was created without this script and without POSTGRES_PASSWORD has this password.
public=waybill

if [ -n "${POSTGRES_PASSWORD:-}" ]; then
	password=$POSTGRES_PASSWORD
elif [ -n "$saved" ] && [ "$saved" != "$public" ]; then
	password=$saved
elif [ -s "$PGDATA/PG_VERSION" ]; then
	password=$public
else
	password=$(od -An -N24 -tx1 </dev/urandom | tr -d ' \n')
fi

if [ "$password" != "$saved" ]; then
	printf '%s\n' "$password" >"$file.new"
	# Waybill's containers run as another user. On the host, the engine keeps volumes private.
	chmod 644 "$file.new"
	mv "$file.new" "$file"
	# The database must not outlive its password in a power cut.
	sync "$file" "${file%/*}"
fi

if [ "$password" = "$public" ]; then
	echo "warning: Waybill connects with the default password. To change it, see docs/operators/install.md#containers." >&2
fi
export POSTGRES_PASSWORD="$password"
exec docker-entrypoint.sh "$@"
