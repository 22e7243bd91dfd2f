# Prometheus alerts. Severity "page" needs action now, and "ticket" within a working day.
# One outage pages once: an alert for a symptom stays quiet while another alert pages for its cause.
# A gauge that a process cannot refresh disappears. ServiceDown and TaskFailing then report that process or task.
groups:
  - name: labels
    interval: 15s
    rules:
      - alert: LabelLeftToPerson
        expr: max(waybill_intents_left_to_person) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#an-intent-in-doubt
          summary: "{{ $value }} intents are in doubt and need manual review. Check with the carrier, then run: waybill intents settle"
      - alert: LabelLongInDoubt
        # Keep "for" above the longest quiet period in carriers.yaml.
        expr: max(waybill_intents{state="in_doubt"}) - max(waybill_intents_left_to_person) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#an-intent-in-doubt
          summary: "Intents have been in doubt for 30 minutes. Check that carrier lookups succeed."
      - alert: LabelsWaiting
        # An account has had work for minutes, and has sold nothing. A wave that waits for an account which is selling is not a fault.
        # The queue's median finds an account whose orders are younger than another account's wave.
        # The "absent" covers old orders that wait for no account, as when all workers are outdated.
        # An account that was paused for OrdersRejected gets half an hour to be fixed.
        # After an outage that has paged under another name, sales get two minutes to resume, and the backlog gets ten to clear.
        # A recovery from lost commits can delay the first sale too.
        expr: >-
          max(waybill_oldest_pending_seconds) > 120
          and on () (
            (waybill_account_oldest_pending_seconds > 120 or quantile_over_time(0.5, waybill_account_waiting[3m]) > 0)
              unless on (carrier) rate(waybill_intents_ended_total{state="purchased"}[2m30s]) > 0
              unless on (carrier) ALERTS{alertname=~"AccountOutOfFunds|AccountBadCredentials|AccountSpendLimit|LabelsNotStored"}
              unless on (carrier) max_over_time(ALERTS{alertname="OrdersRejected"}[30m])
            or max(waybill_oldest_pending_seconds) > 600 and absent(max_over_time(waybill_account_waiting[3m]) > 0)
              unless on () max_over_time(ALERTS{alertname=~"RequestsRefused|ServiceDown", severity="page", alertstate="firing"}[10m])
          )
          unless on () max_over_time(ALERTS{alertname=~"RequestsRefused|ServiceDown", severity="page", alertstate="firing"}[2m])
          unless on () max_over_time(ALERTS{alertname="CommitsLost", alertstate="firing"}[10m])
        for: 1m
        # A trial purchase can leave no order pending for a minute, although the outage goes on.
        keep_firing_for: 3m
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#labelswaiting
          summary: "Orders have waited for {{ $value | humanizeDuration }} and are not being bought. For the cause, read the workers' warnings, and run: waybill doctor"
      - alert: LabelsWaiting
        expr: max(waybill_oldest_pending_seconds) > 3600
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#orders-are-waiting
          summary: "The oldest pending order is {{ $value | humanizeDuration }} old. GET /v1/intents?state=pending&callers=all shows the carrier and reason."
      - alert: LabelsNotStored
        # One or two such labels are tickets, because their orders need review. The "unless offset" counts a series that has just appeared.
        expr: >-
          sum by (carrier) (
            (waybill_unstored_labels_total unless waybill_unstored_labels_total offset 15m) * 1 or increase(waybill_unstored_labels_total[15m])
          ) >= 3
          unless on () max_over_time(ALERTS{alertname="ServiceDown", severity="page", alertstate="firing"}[30m])
        keep_firing_for: 5m
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#labelsnotstored
          summary: "Labels from {{ $labels.carrier }} were paid for, but Postgres did not store them. For the cause, read the workers' errors, and run: waybill doctor"
      - alert: LabelWithoutDocument
        expr: max(waybill_labels_without_document) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#documents
          summary: "{{ $value }} labels were bought and cannot be printed"
      - alert: ObjectStorageFailing
        expr: sum(increase(waybill_document_fallbacks_total[5m])) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#documents
          summary: "Object storage is failing, so documents are filling Postgres. Check the workers' logs."
      - alert: DocumentMissing
        expr: sum(increase(waybill_documents_missing_total[1h])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#documents
          summary: "Object storage has lost documents. The API's log names them."
      - alert: DocumentStoreNotOwned
        expr: max by (store) (waybill_document_store_owned) == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#documents
          summary: "This database does not own {{ $labels.store }}, so nothing is uploaded to it or deleted from it"
      - alert: DocumentDeletionsStuck
        expr: max(waybill_oldest_document_deletion_seconds) > 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#documents
          summary: "Erased or expired documents have been in object storage for more than an hour"
      - alert: ArchiveUnreadable
        expr: sum(increase(waybill_archive_read_failures_total[15m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#archive
          summary: "Requests for archived history failed, because a file is unreachable, missing or damaged"
      - alert: ArchiveFailing
        expr: max(waybill_archive_failing) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#archive
          summary: "Nothing is being archived, so Postgres grows"
      - alert: LabelNotAsOrdered
        # The "unless" counts a series that has just appeared with its first label.
        expr: >-
          sum by (carrier, warning) (
            (waybill_label_warnings_total unless waybill_label_warnings_total offset 1h) * 1 or increase(waybill_label_warnings_total[1h])
          ) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#label-warnings
          summary: "{{ $labels.carrier }} sold labels with the warning {{ $labels.warning }}"
      - alert: VoidInDoubt
        expr: max(waybill_voids{state="in_doubt"}) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#voids
          summary: "The result of {{ $value }} voids is still unknown after all attempts. Check them with the carrier."
      - alert: ParcelWithTwoLabels
        expr: max by (void_state) (waybill_replaced_labels_live{void_state=~"none|refused"}) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#voids
          summary: "{{ $value }} parcels have two live labels; the void of the older one is: {{ $labels.void_state }}"
      - alert: VoidLabelDownloaded
        expr: sum(increase(waybill_void_label_downloads_total[30m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#voids
          summary: "A caller downloaded a void label, and may ship a parcel with it. The API's log names the label."
      - alert: EventsUndelivered
        expr: max(waybill_webhook_oldest_due_seconds) > 3600
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#webhooks
          summary: "A webhook has been undelivered for {{ $value | humanizeDuration }}. Run: waybill webhooks list"
      - alert: KafkaEventsDelayed
        expr: max(waybill_kafka_oldest_due_seconds) > 300
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#kafka
          summary: "An event has waited {{ $value | humanizeDuration }} for Kafka, or no worker has WAYBILL_KAFKA_BROKERS. Run: waybill doctor"
      - alert: CarrierHeldBack
        expr: max by (carrier) (waybill_breaker_open) > 0
        for: 1m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#orders-are-waiting
          summary: "Calls to {{ $labels.carrier }} are failing or have unknown outcomes. Its orders wait or use their alternative."
      - alert: CommitsLost
        # A witness can refute a suspicion within 30 seconds.
        expr: max(waybill_lost_commits) > 0
        for: 30s
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#commitslost
          summary: "The database may be a copy or may have lost commits, so all orders wait. Run waybill recovery status."
      - record: waybill:disconnected_seconds
        # A process cannot write to the database, or a worker cannot read the backlog, on which LabelsWaiting depends.
        expr: >-
          waybill_task_overdue_seconds{task="heartbeat"} > 60
          or waybill_task_overdue_seconds{task="gauge"} > 60 unless on (job, instance) waybill_oldest_pending_seconds
      - alert: ServiceDown
        expr: >-
          absent(up{job="api"} == 1 unless on (job, instance) waybill:disconnected_seconds)
          or absent(up{job="worker"} == 1 unless on (job, instance) waybill:disconnected_seconds)
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#servicedown
          summary: "All APIs or all workers have stopped, or cannot use the database. Read the warnings in their logs, and run: waybill doctor"
      - alert: ServiceDown
        expr: >-
          (up{job=~"api|worker"} == 0 or up{job=~"api|worker"} and on (job, instance) waybill:disconnected_seconds)
          and on (job) (up{job=~"api|worker"} == 1 unless on (job, instance) waybill:disconnected_seconds)
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#processes
          summary: "{{ $labels.job }} {{ $labels.instance }} has stopped, or cannot use the database. The other instances are doing its work."
      - alert: TaskFailing
        # River's own tasks report only their errors. The checks of the database run at each scrape, and omit their gauges if they fail.
        expr: >-
          max by (job, task) (
            (
              waybill_task_overdue_seconds > 180
              or label_replace(increase(waybill_job_queue_errors_total[3m]) > 0, "task", "job queue", "", "")
              or label_replace(waybill_db_clock_steps_total unless waybill_db_invalid_indexes, "task", "check the database", "", "")
            ) unless on (job, instance) waybill:disconnected_seconds
          )
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#processes
          summary: 'The {{ $labels.job }} task "{{ $labels.task }}" keeps failing, or hangs. The warnings in the log give the cause.'

  - name: accounts
    interval: 15s
    rules:
      - alert: AccountOutOfFunds
        expr: max by (carrier) (waybill_account_state{state="out_of_funds"}) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#accountoutoffunds
          summary: "Account {{ $labels.carrier }} is out of funds. Its orders wait until you top it up."
      - alert: AccountBadCredentials
        expr: max by (carrier) (waybill_account_state{state="bad_credentials"}) > 0 or max by (carrier) (waybill_service_refused) > 0
        for: 1m
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#accountbadcredentials
          summary: "Account {{ $labels.carrier }} is refused, wholly or for one service. For the cause, run waybill accounts list and waybill carriers check."
      - alert: ConnectorUnhealthy
        expr: min by (carrier) (waybill_connector_healthy) == 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#accounts
          summary: "The connector of account {{ $labels.carrier }} is down, or its declaration cannot be used. Run: waybill carriers check"
      - alert: AccountPaused
        expr: max by (carrier) (waybill_account_state{state="paused"}) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#accounts
          summary: "Account {{ $labels.carrier }} is paused. For the cause, run: waybill accounts list"
      - alert: AccountSpendLimit
        expr: max by (carrier) (waybill_account_state{state="spend_limit"}) > 0
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#accountspendlimit
          summary: "Account {{ $labels.carrier }} reached its daily spend limit. Raise it, or its orders wait until the account's day ends."
      - alert: RemovedAccountHasWork
        expr: sum by (carrier) (max by (carrier, kind) (waybill_removed_account_work)) > 0
        for: 2m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#accounts
          summary: "No worker has account {{ $labels.carrier }}, but it has open work. For details, run: waybill accounts list"
      - alert: ProcessesDisagree
        expr: max by (subject) (waybill_config_disagreements) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#processes
          summary: "The APIs and workers differ in their {{ $labels.subject }}. For details, run: waybill doctor"
      - alert: AccountThrottled
        expr: max by (carrier) (avg_over_time(waybill_account_state{state="throttled"}[10m])) > 0.5
        for: 5m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#accounts
          summary: "Account {{ $labels.carrier }} is throttled most of the time. Lower its requests_per_minute."
      - record: waybill:intents_ended:increase10m
        # A series appears with its first order, so increase() alone would miss a burst that fits between two scrapes.
        expr: (waybill_intents_ended_total unless waybill_intents_ended_total offset 10m) * 1 or increase(waybill_intents_ended_total[10m])
      - alert: OrdersRejected
        expr: >-
          sum by (carrier) (waybill:intents_ended:increase10m{state=~"rejected|failed", reason!="cancelled"}) > 10
          > 0.2 * sum by (carrier) (waybill:intents_ended:increase10m)
          unless on (carrier) max_over_time(ALERTS{alertname=~"AccountOutOfFunds|AccountBadCredentials|AccountSpendLimit"}[10m])
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#ordersrejected
          summary: "More than 20% of orders for {{ $labels.carrier }} end without a label. List the rejected and failed intents for the reasons."
      - alert: DiscardedLabelNotVoided
        expr: max(waybill_discarded_labels_unvoided) > 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#voids
          summary: "{{ $value }} labels of rejected orders were charged and not voided. See GET /v1/discarded-labels."

  - name: handover
    rules:
      - alert: ManifestWaiting
        expr: max by (carrier) (waybill_oldest_pending_manifest_seconds) > 300
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#manifests
          summary: "A {{ $labels.carrier }} manifest has been pending for over five minutes. A driver may be waiting."
      - alert: ManifestFailed
        expr: max by (carrier) (waybill_manifest_batches{state="failed"}) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#manifests
          summary: "A {{ $labels.carrier }} manifest has failed. Correct the cause and create a new one."
      - alert: ManifestInDoubt
        expr: max by (carrier) (waybill_manifest_batches{state="in_doubt"}) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#manifests
          summary: "{{ $labels.carrier }} never confirmed a manifest. Look for it in the carrier's portal."
      - alert: TrackingFails
        expr: max by (carrier) (waybill_tracking_failures) >= 5
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#unused-labels
          summary: "Tracking requests to {{ $labels.carrier }} keep failing. Purchases are unaffected."
      - alert: TrackingBehind
        expr: max by (carrier) (waybill_tracking_overdue_labels) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#unused-labels
          summary: "Tracking checks at {{ $labels.carrier }} are over a day late. Raise daily_requests."
      - alert: UnusedLabelsExpiring
        expr: max by (carrier) (waybill_unused_labels_expiring) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#unused-labels
          summary: "{{ $value }} unused {{ $labels.carrier }} labels lose their refund within three days. Void them."

  - name: load
    interval: 15s
    rules:
      - alert: RequestsRefused
        # "for" is longer than the range, so that a failover or a burst that has ended does not page.
        expr: >-
          sum(rate(waybill_requests_total{code="503"}[2m])) > 0.01 * sum(rate(waybill_requests_total[2m]))
          unless on () (waybill:disconnected_seconds and on () ALERTS{alertname="ServiceDown", severity="page", alertstate="firing"})
        for: 3m30s
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#requestsrefused
          summary: "More than 1% of requests get 503. Check the database's health and capacity."
      - alert: QueueLong
        # Half of a queue's capacity.
        expr: max by (step) (waybill_queue_depth) > 4096
        for: 1m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-load
          summary: "{{ $value }} items are queued for {{ $labels.step }}. Postgres is not keeping up."
      - alert: SweeperStandsStill
        # The offset is WAYBILL_KEY_TTL plus one hour.
        expr: sum(increase(waybill_swept_keys_total[2h])) == 0 and sum(increase(waybill_intent_to_label_seconds_count[1h] offset 25h)) > 0
        for: 10m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-load
          summary: "Expired idempotency keys are not being purged. Check the workers' logs."

  - name: idempotency
    rules:
      - alert: NewKeyOnEveryRetry
        expr: sum(increase(waybill_parcel_conflicts_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#callers
          summary: "A caller sends new idempotency keys for parcels that are already ordered. Fix its retry logic."
      - alert: FirstSentAtChanges
        expr: sum(increase(waybill_first_sent_conflicts_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#callers
          summary: "A caller changes first_sent_at when it retries. After a restore, its orders could be bought twice."
      - alert: KeysKeptTooShort
        expr: sum(increase(waybill_late_repeats_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#callers
          summary: A caller repeats a request whose key was purged; lengthen WAYBILL_KEY_TTL
      - alert: KeyOfAnotherCaller
        expr: sum(waybill_replay_caller_mismatch_total) > 0
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#keyofanothercaller
          summary: "An idempotency key resolved to another caller's intent. This indicates a bug or corrupt data."
      - alert: LeaseTooShort
        expr: sum(increase(waybill_lost_leases_total[10m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#processes
          summary: "Attempts outlast their lease. Look for a slow database, or raise the account's lease in carriers.yaml."
      - alert: WorkersDie
        expr: sum(increase(waybill_takeovers_total[10m])) > 10
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#processes
          summary: "Many attempts ended without storing a result. Check for crashed workers, out-of-memory kills and a blocked database."
  - name: reconciliation
    rules:
      - alert: ReconciliationStale
        expr: time() - max by (carrier) (waybill_reconcile_last_success_timestamp_seconds) > 26 * 3600
        for: 15m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#reconciliation
          summary: "{{ $labels.carrier }} has had no good reconciliation for 26 hours. Check the timer and the last summary."
      - alert: DisputeDeadlineNear
        expr: min by (carrier) (waybill_reconcile_dispute_deadline_timestamp_seconds) - time() < 3 * 86400
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#reconciliation
          summary: "A {{ $labels.carrier }} finding must be disputed within three days. Run waybill reconcile findings list."
      - alert: OverchargesUnreviewed
        expr: max by (carrier, currency) (max_over_time(waybill_reconcile_open_amount[15m])) > 100
        for: 3d
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#reconciliation
          summary: "{{ $value }} {{ $labels.currency }} billed by {{ $labels.carrier }} awaits review."
      - alert: ReconciliationMetricsDown
        expr: max(waybill_reconcile_metrics_up) == 0
        for: 30m
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#reconciliation
          summary: "The API cannot read the reconciliation tables. Check its database rights."
      - alert: CarrierNeverReconciled
        # ReconciliationStale has no series until the first run.
        expr: >-
          sum by (carrier) (increase(waybill_intents_ended_total{state="purchased"}[1d] offset 2d)) > 0
          unless on (carrier) waybill_reconcile_last_success_timestamp_seconds
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#reconciliation
          summary: "{{ $labels.carrier }} sold labels two days ago and has never been reconciled. Schedule waybill reconcile nightly."

  - name: database
    rules:
      - alert: DatabaseNotDurable
        expr: max by (setting) (waybill_db_unsafe_setting) > 0
        labels: {severity: page}
        annotations:
          runbook_url: docs/operators/runbook.md#databasenotdurable
          summary: "{{ $labels.setting }} is off, so a crash can lose the record of a paid label. Turn it on."
      - alert: StandbyNotSynchronous
        # A base backup counts as a standby while it runs.
        expr: max(waybill_db_asynchronous_standby) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-settings
          summary: "Commits wait for no standby, so a failover can lose purchases. Set synchronous_standby_names."
      - alert: DatabaseClockStepped
        expr: sum(increase(waybill_db_clock_steps_total[30m])) > 0
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-settings
          summary: "The database server's clock jumped, which can shorten leases and quiet periods. Make it slew instead."
      - alert: TransactionLeftOpen
        # The age of one held snapshot never falls. On a busy database, successive short ones can each pass 5,000.
        # The hour lets a backup finish.
        expr: >-
          max(waybill_db_oldest_transaction_age > 100000
          or waybill_db_oldest_transaction_age > 5000 and resets(waybill_db_oldest_transaction_age[5m]) == 0)
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-settings
          summary: "A long transaction or a standby keeps vacuum from freeing disk space. Run waybill doctor, which names it."
      - alert: IndexInvalid
        expr: max(waybill_db_invalid_indexes) > 0
        for: 1h
        labels: {severity: ticket}
        annotations:
          runbook_url: docs/operators/runbook.md#database-settings
          summary: "An interrupted build has left an invalid index. Run waybill doctor, which prints the statement that fixes it."
