# Runs Waybill with Postgres and the carrier simulator. Start it with: docker compose up -d
# It needs Compose 2.24 or later.
# All ports are published on the loopback address only. See docs/operators/install.md#containers.

# The settings that all of Waybill's containers share.
x-waybill: &waybill
  image: ${WAYBILL_IMAGE:-waybill}
  # The migrate service provides the image, so the other services must not look for it in a registry.
  pull_policy: never
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  restart: unless-stopped

# Your secrets and further settings. A variable under "environment" takes precedence over this file.
# It is not waybill.env, because a file of that name may describe another installation.
x-env-file: &env-file
  - {path: compose.env, required: false}

# The postgres service writes the database's password to this volume.
x-secrets: &secrets "secrets:/var/lib/waybill-secrets:ro"

x-environment: &environment
  DATABASE_URL: postgres://waybill@postgres:5432/waybill?sslmode=disable&password_file=/var/lib/waybill-secrets/db-password
  # The volume keeps every commit, so Postgres may return from a crash at another container address.
  WAYBILL_DB_SYNCHRONOUS_STORAGE: "true"
  WAYBILL_CARRIERS: /etc/waybill/carriers.yaml
  # These would override WAYBILL_ADMIN_ADDR, so they stay empty whatever compose.env says.
  WAYBILL_API_ADMIN_ADDR: ""
  WAYBILL_WORKER_ADMIN_ADDR: ""

services:
  postgres:
    image: ${POSTGRES_IMAGE:-postgres:17}
    entrypoint: [sh, /etc/waybill/postgres-entrypoint.sh]
    command: [postgres]
    environment:
      POSTGRES_USER: waybill
      # If this is empty, a new database gets a random password.
      POSTGRES_PASSWORD: ${POSTGRES_PASSWORD:-}
      POSTGRES_DB: waybill
      # This is the default data directory up to postgres:17, so existing volumes keep their data. Later images
      # default to another directory, and would refuse to start with the volume below.
      PGDATA: /var/lib/postgresql/data
    volumes:
      - postgres:/var/lib/postgresql/data
      - secrets:/var/lib/waybill-secrets
      - ./deploy/postgres-entrypoint.sh:/etc/waybill/postgres-entrypoint.sh:ro
    security_opt: ["no-new-privileges:true"]
    shm_size: 256m
    # Postgres needs time to finish its shutdown checkpoint. If it is killed first, it restarts with crash recovery.
    stop_grace_period: 60s
    restart: unless-stopped
    healthcheck:
      # Check over TCP, because the Unix socket already accepts connections while the database is being created.
      test: ["CMD", "pg_isready", "--host=127.0.0.1", "--username=waybill", "--dbname=waybill"]
      interval: 2s
      timeout: 3s
      retries: 30

  # Creates or upgrades the tables, and exits.
  migrate:
    <<: *waybill
    # Only this service builds the image, because parallel builds of one tag can fail with "already exists".
    # Every other Waybill service depends on this one, so starting any of them builds the image first.
    build:
      context: .
      args:
        GO_IMAGE: ${GO_IMAGE:-golang:1.27.5}
        BASE_IMAGE: ${BASE_IMAGE:-scratch}
        VERSION: ${VERSION:-}
    pull_policy: missing
    command: [api, migrate]
    environment: *environment
    volumes: [*secrets]
    depends_on:
      postgres: {condition: service_healthy}
    restart: "no"

  api:
    <<: *waybill
    command: [api, serve]
    env_file: *env-file
    environment:
      <<: *environment
      WAYBILL_API_ADDR: 0.0.0.0:8080
      WAYBILL_CONSOLE: "true"
      WAYBILL_ADMIN_ADDR: 0.0.0.0:9080
    volumes: [*secrets, "./deploy/carriers.yaml:/etc/waybill/carriers.yaml:ro"]
    # The console keeps uploaded invoices and exports in temporary files.
    tmpfs: ["/tmp:mode=1777"]
    # The API gets CPU time first, because callers wait for its responses while the workers' jobs can queue.
    cpu_shares: 8192
    ports: ["127.0.0.1:${API_PORT:-8080}:8080"]
    depends_on:
      migrate: {condition: service_completed_successfully}
    # Requests in flight may take up to 20 seconds to finish.
    stop_grace_period: 30s

  worker:
    <<: *waybill
    command: [worker]
    env_file: *env-file
    environment:
      <<: *environment
      WAYBILL_ADMIN_ADDR: 0.0.0.0:9081
    volumes: [*secrets, "./deploy/carriers.yaml:/etc/waybill/carriers.yaml:ro"]
    depends_on:
      migrate: {condition: service_completed_successfully}
      carriersim: {condition: service_started}
    # You can run any number of workers. Each label is still bought only once.
    deploy: {replicas: 2}
    # This is ten seconds longer than the longest default lease, so that carrier calls in flight can finish. A worker
    # that is killed earlier can leave orders in doubt.
    stop_grace_period: 170s

  # Compares the invoices in ./invoices with the labels, once at the start and then every day at 23:30 UTC.
  # To copy the reports to the current folder, run: docker compose cp reconcile:/var/lib/waybill/reports .
  reconcile:
    <<: *waybill
    command: [reconcile, nightly, --config=/etc/waybill/reconcile.yaml, "--at=23:30"]
    env_file: *env-file
    environment: *environment
    volumes:
      - *secrets
      - ./deploy/carriers.yaml:/etc/waybill/carriers.yaml:ro
      - ./deploy/reconcile.yaml:/etc/waybill/reconcile.yaml:ro
      - ./invoices:/var/lib/waybill/invoices:ro
      - reports:/var/lib/waybill/reports
    tmpfs: ["/tmp:mode=1777"]
    depends_on:
      migrate: {condition: service_completed_successfully}

  # A simulated carrier that sells test labels. deploy/carriers.yaml has an account for it.
  carriersim:
    <<: *waybill
    command: [carriersim]
    environment:
      CARRIERSIM_ADDR: 0.0.0.0:8090
      CARRIERSIM_LEDGER: /data/ledger.jsonl
    volumes: ["carriersim:/data"]
    ports: ["127.0.0.1:${CARRIERSIM_PORT:-8090}:8090"]
    # The simulator uses no database. It depends on migrate only for the image.
    depends_on:
      migrate: {condition: service_started}

  # Prometheus and Grafana are optional. Start them with: docker compose --profile observe up -d
  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.17.0}
    profiles: [observe]
    command: ["--config.file=/etc/prometheus/prometheus.yml", "--storage.tsdb.path=/prometheus"]
    volumes:
      - ./deploy/prometheus.yml:/etc/prometheus/prometheus.yml:ro
      - ./deploy/alerts.yml:/etc/prometheus/alerts.yml:ro
      - prometheus:/prometheus
    ports: ["127.0.0.1:${PROMETHEUS_PORT:-9090}:9090"]
    read_only: true
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped

  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:12.1.0}
    profiles: [observe]
    environment:
      # Anyone who can reach the port may view the dashboard, but not change it.
      GF_AUTH_ANONYMOUS_ENABLED: "true"
      GF_AUTH_ANONYMOUS_ORG_ROLE: Viewer
      # Nobody can sign in. Hiding the form is not enough, because Grafana's API accepts its default administrator too.
      GF_AUTH_DISABLE_LOGIN_FORM: "true"
      GF_AUTH_BASIC_ENABLED: "false"
      GF_SECURITY_DISABLE_INITIAL_ADMIN_CREATION: "true"
      GF_DASHBOARDS_DEFAULT_HOME_DASHBOARD_PATH: /etc/grafana/dashboards/waybill.json
    volumes:
      - ./deploy/grafana/datasource.yml:/etc/grafana/provisioning/datasources/waybill.yml:ro
      - ./deploy/grafana/provider.yml:/etc/grafana/provisioning/dashboards/waybill.yml:ro
      - ./deploy/grafana/waybill.json:/etc/grafana/dashboards/waybill.json:ro
    ports: ["127.0.0.1:${GRAFANA_PORT:-3000}:3000"]
    security_opt: ["no-new-privileges:true"]
    restart: unless-stopped

volumes:
  reports:
  postgres:
  secrets:
  carriersim:
  prometheus:
