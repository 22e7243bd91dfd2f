# A CloudNativePG (1.25 or later) cluster whose failovers lose no commit.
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
    # Every commit waits for one of the two standbys. With neither, writes stop.
    synchronous: {method: any, number: 1, dataDurability: required}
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
