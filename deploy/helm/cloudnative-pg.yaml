# A Postgres cluster for Waybill that keeps every acknowledged commit through an automatic failover.
# It needs CloudNativePG 1.28 or later, because earlier versions do not have the field failoverQuorum.
# Install the chart with --set database.secret=waybill-db-app.
apiVersion: postgresql.cnpg.io/v1
kind: Cluster
metadata:
  name: waybill-db
spec:
  instances: 3
  bootstrap:
    initdb: {database: waybill, owner: waybill}
  postgresql:
    synchronous:
      # Every commit waits for one of the two standbys. If neither is available, writes stop.
      method: any
      number: 1
      dataDurability: required
      # A commit may be on only one standby, so the operator must compare both before it promotes one.
      # Without this setting, it can promote a standby that lacks commits, and a label can be bought twice.
      # With it, there is no automatic failover while the primary and a standby are both unreachable.
      # If you then promote the remaining standby by hand, treat that as a restore: see docs/operators/restore.md.
      failoverQuorum: true
    parameters:
      max_connections: "400"
      shared_buffers: 2GB
      max_wal_size: 8GB
      checkpoint_timeout: 15min
      wal_compression: "on"
  resources:
    requests: {cpu: "2", memory: 8Gi}
  storage: {size: 500Gi}
  walStorage: {size: 50Gi}
