# Build the image from the repository's Dockerfile and push it to your registry.
image:
  repository: waybill
  # To upgrade, change this and run helm upgrade. A hook migrates the database first.
  tag: latest
  pullSecrets: []

# An existing Secret with the connection URL. Each component's databaseSecret overrides the name, so
# that it can use its own role. Keep the owner's URL here, for the migration. Name the roles in migrate.env, as
# WAYBILL_API_ROLE (or WAYBILL_CONSOLE_ROLE), WAYBILL_WORKER_ROLE and WAYBILL_RECONCILE_ROLE, so that it grants their privileges.
database:
  secret: waybill-database
  key: uri

# The text of carriers.yaml: --set-file carriers=carriers.yaml
carriers: ""

# Existing Secrets for the API and the worker. The keys of env become environment variables
# (secret_env). Those of files appear in /etc/waybill-secrets (secret_file) and can be rotated live.
# Give env the key WAYBILL_WEBHOOK_ENCRYPTION_KEYS too, or webhook secrets are stored unencrypted.
# The migration gets files too, for a password_file in the database URL.
secrets:
  env: ""
  files: ""

# Settings for all components; see docs/reference.md. Each component has its own env too.
env: {}

# An existing service account, for example one with an IAM role for object storage.
serviceAccountName: ""
nodeSelector: {}
tolerations: []

api:
  replicas: 2
  # Overrides image.tag for the API. Upgrades do not need it.
  tag: ""
  databaseSecret: ""
  # A kubernetes.io/tls Secret. With it, the API serves HTTPS.
  tlsSecret: ""
  # Also serves gRPC on port 8081, behind the headless Service NAME-api-grpc.
  grpc: false
  env: {}
  resources:
    requests: {cpu: 500m, memory: 256Mi}
    limits: {memory: 1Gi}

worker:
  replicas: 2
  # The grace period is the longest of this and the leases in carriers, plus 15 seconds.
  lease: 30s
  databaseSecret: ""
  env: {}
  resources:
    requests: {cpu: 500m, memory: 512Mi}
    limits: {memory: 2Gi}
  # Needs a metrics adapter that serves max(waybill_intents{state="pending"}) as this external metric.
  autoscaling:
    enabled: false
    maxReplicas: 8
    metric: waybill_pending_intents
    backlogPerReplica: 2500

migrate:
  databaseSecret: ""
  env: {}
  resources: {}

reconcile:
  # The text of reconcile.yaml. The CronJob exists if it is set: --set-file reconcile.config=reconcile.yaml
  config: ""
  # More files beside it, by name, such as rules.yaml or known_hosts.
  files: {}
  schedule: 30 23 * * *
  timeZone: Etc/UTC
  # An existing claim for /var/lib/waybill. Without one, report files are deleted with the pod;
  # findings stay in the database.
  volumeClaim: ""
  databaseSecret: ""
  secrets:
    env: ""
    files: ""
  env: {}
  resources:
    requests: {cpu: 250m, memory: 256Mi}
    limits: {memory: 2Gi}

ingress:
  enabled: false
  className: ""
  host: ""
  tlsSecret: ""
  # The largest upload needs 65 MiB, and the slowest request 16 minutes. These annotations allow that in both nginx
  # controllers, whose defaults are 1 MiB and one minute. Add the equivalents for another controller.
  annotations:
    nginx.ingress.kubernetes.io/proxy-body-size: 65m
    nginx.ingress.kubernetes.io/proxy-read-timeout: "960"
    nginx.ingress.kubernetes.io/proxy-send-timeout: "960"
    nginx.org/client-max-body-size: 65m
    nginx.org/proxy-read-timeout: 960s
    nginx.org/proxy-send-timeout: 960s

# Allows only these NetworkPolicy peers to connect. The default is pods in the same namespace.
networkPolicy:
  enabled: false
  callers: [{podSelector: {}}]
  monitoring: [{podSelector: {}}]

# These need the Prometheus Operator.
monitoring:
  serviceMonitor: false
  rules: false
  labels: {}
  # Where your copy of docs/operators/runbook.md is published.
  runbookURL: docs/operators/runbook.md
