# promtool test rules alerts_test.yml
# Each alert is inactive during ten healthy minutes and fires after the fault that follows.
rule_files: [alerts.yml]
evaluation_interval: 5m
tests:
  - name: LabelLeftToPerson
    interval: 1m
    input_series:
      - {series: 'waybill_intents_left_to_person', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LabelLeftToPerson"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LabelLeftToPerson", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LabelLongInDoubt
    interval: 1m
    input_series:
      - {series: 'waybill_intents{state="in_doubt"}', values: 0x10 1x90}
      - {series: 'waybill_intents_left_to_person', values: 0x10 0x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LabelLongInDoubt"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LabelLongInDoubt", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LabelsWaiting
    interval: 1m
    input_series:
      - {series: 'waybill_oldest_pending_seconds', values: 0x10 601x90}
      - {series: 'up{job="api"}', values: 1x100}
      - {series: 'up{job="worker"}', values: 1x100}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LabelsWaiting"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LabelsWaiting", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LabelsWaiting as a ticket
    interval: 1m
    input_series:
      - {series: 'waybill_oldest_pending_seconds', values: 0x10 3601x90}
    promql_expr_test:
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LabelsWaiting", alertstate="firing", severity="ticket"})', exp_samples: [{value: 1}]}
  - name: LabelWithoutDocument
    interval: 1m
    input_series:
      - {series: 'waybill_labels_without_document', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LabelWithoutDocument"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LabelWithoutDocument", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ObjectStorageFailing
    interval: 1m
    input_series:
      - {series: 'waybill_document_fallbacks_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ObjectStorageFailing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ObjectStorageFailing", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DocumentMissing
    interval: 1m
    input_series:
      - {series: 'waybill_documents_missing_total', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DocumentMissing"}', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="DocumentMissing", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DocumentStoreNotOwned
    interval: 1m
    input_series:
      - {series: 'waybill_document_store_owned{store="s3.test/bucket"}', values: 1x10 0x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DocumentStoreNotOwned"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="DocumentStoreNotOwned", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DocumentDeletionsStuck
    interval: 1m
    input_series:
      - {series: 'waybill_oldest_document_deletion_seconds', values: 0x10 4000x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DocumentDeletionsStuck"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="DocumentDeletionsStuck", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ArchiveUnreadable
    interval: 1m
    input_series:
      - {series: 'waybill_archive_read_failures_total', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ArchiveUnreadable"}', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="ArchiveUnreadable", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ArchiveFailing
    interval: 1m
    input_series:
      - {series: 'waybill_archive_failing', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ArchiveFailing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ArchiveFailing", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LabelNotAsOrdered
    interval: 1m
    input_series:
      - {series: 'waybill_label_warnings_total{carrier="usps", warning="duties_not_prepaid"}', values: _x11 1x89}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LabelNotAsOrdered"}', exp_samples: []}
      - {eval_time: 15m, expr: 'count(ALERTS{alertname="LabelNotAsOrdered", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: VoidInDoubt
    interval: 1m
    input_series:
      - {series: 'waybill_voids{state="in_doubt"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="VoidInDoubt"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="VoidInDoubt", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ParcelWithTwoLabels
    interval: 1m
    input_series:
      - {series: 'waybill_replaced_labels_live{void_state="refused"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ParcelWithTwoLabels"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ParcelWithTwoLabels", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: EventsUndelivered
    interval: 1m
    input_series:
      - {series: 'waybill_webhook_oldest_due_seconds', values: 0x10 3601x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="EventsUndelivered"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="EventsUndelivered", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: KafkaEventsDelayed
    interval: 1m
    input_series:
      - {series: 'waybill_kafka_oldest_due_seconds', values: 0x10 301x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="KafkaEventsDelayed"}', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="KafkaEventsDelayed", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: CarrierHeldBack
    interval: 1m
    input_series:
      - {series: 'waybill_breaker_open{carrier="ups"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="CarrierHeldBack"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="CarrierHeldBack", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: CommitsLost
    interval: 1m
    input_series:
      - {series: 'waybill_lost_commits', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="CommitsLost"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="CommitsLost", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ServiceDown
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x10 1x90}
      - {series: 'up{job="worker"}', values: 1x10 0x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ServiceDown"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ServiceDown", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ServiceDown as a ticket
    interval: 1m
    input_series:
      - {series: 'up{job="worker",instance="a"}', values: 1x100}
      - {series: 'up{job="worker",instance="b"}', values: 1x10 0x90}
    promql_expr_test:
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ServiceDown", alertstate="firing", severity="ticket", instance="b"})', exp_samples: [{value: 1}]}
  - name: TaskFailing
    interval: 1m
    input_series:
      - {series: 'waybill_task_overdue_seconds{task="sweep"}', values: 0x10 0+60x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TaskFailing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TaskFailing", alertstate="firing", task="sweep"})', exp_samples: [{value: 1}]}
  - name: TaskFailing in the job queue
    interval: 1m
    input_series:
      - {series: 'waybill_job_queue_errors_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TaskFailing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TaskFailing", alertstate="firing", task="job queue"})', exp_samples: [{value: 1}]}
  - name: TaskFailing without the gauges of the database
    interval: 1m
    input_series:
      - {series: 'waybill_db_clock_steps_total', values: 0x100}
      - {series: 'waybill_db_invalid_indexes', values: 0x10 stale}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TaskFailing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TaskFailing", alertstate="firing", task="check the database"})', exp_samples: [{value: 1}]}
  - name: AccountOutOfFunds
    interval: 1m
    input_series:
      - {series: 'waybill_account_state{carrier="ups",state="out_of_funds"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AccountOutOfFunds"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="AccountOutOfFunds", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: AccountBadCredentials
    interval: 1m
    input_series:
      - {series: 'waybill_account_state{carrier="ups",state="bad_credentials"}', values: 0x10 1x90}
      - {series: 'waybill_account_state{carrier="usps",state="bad_credentials"}', values: 0x100}
      - {series: 'waybill_service_refused{carrier="usps"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AccountBadCredentials"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="AccountBadCredentials", alertstate="firing"})', exp_samples: [{value: 2}]}
  - name: ConnectorUnhealthy
    interval: 1m
    input_series:
      - {series: 'waybill_connector_healthy{carrier="dpd",instance="a"}', values: 1x100}
      - {series: 'waybill_connector_healthy{carrier="dpd",instance="b"}', values: 1x5 0x95}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ConnectorUnhealthy",alertstate="firing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ConnectorUnhealthy", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: AccountPaused
    interval: 1m
    input_series:
      - {series: 'waybill_account_state{carrier="ups",state="paused"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AccountPaused"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="AccountPaused", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: AccountSpendLimit
    interval: 1m
    input_series:
      - {series: 'waybill_account_state{carrier="ups",state="spend_limit"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AccountSpendLimit"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="AccountSpendLimit", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: RemovedAccountHasWork
    interval: 1m
    input_series:
      - {series: 'waybill_removed_account_work{carrier="ups",kind="order"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="RemovedAccountHasWork"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="RemovedAccountHasWork", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ProcessesDisagree
    interval: 1m
    input_series:
      - {series: 'waybill_config_disagreements{subject="version"}', values: 1x100}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ProcessesDisagree", alertstate="firing"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ProcessesDisagree", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: AccountThrottled
    interval: 1m
    input_series:
      - {series: 'waybill_account_state{carrier="ups",state="throttled"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="AccountThrottled"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="AccountThrottled", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: OrdersRejected
    interval: 1m
    input_series:
      - {series: 'waybill_intents_ended_total{carrier="ups",state="rejected",reason="refused"}', values: 0x10 0+5x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="OrdersRejected"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="OrdersRejected", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LabelsNotStored
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x90}
      - {series: 'up{job="worker"}', values: 1x90}
      - {series: 'waybill_unstored_labels_total{carrier="fedex"}', values: 0x10 2x30 7x50}
    promql_expr_test:
      - {eval_time: 40m, expr: 'max_over_time(ALERTS{alertname="LabelsNotStored"}[1h])', exp_samples: []}
      - {eval_time: 50m, expr: 'count(ALERTS{alertname="LabelsNotStored", alertstate="firing"})', exp_samples: [{value: 1}]}
      - {eval_time: 90m, expr: 'ALERTS{alertname="LabelsNotStored"}', exp_samples: []}
  - name: DiscardedLabelNotVoided
    interval: 1m
    input_series:
      - {series: 'waybill_discarded_labels_unvoided', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DiscardedLabelNotVoided"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="DiscardedLabelNotVoided", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: RequestsRefused
    interval: 1m
    input_series:
      - {series: 'waybill_requests_total{code="503"}', values: 0x10 0+5x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="RequestsRefused"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="RequestsRefused", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: QueueLong
    interval: 1m
    input_series:
      - {series: 'waybill_queue_depth{step="accept"}', values: 0x10 4097x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="QueueLong"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="QueueLong", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: SweeperStandsStill
    interval: 1m
    input_series:
      - {series: 'waybill_swept_keys_total', values: 0x10 0x1620}
      - {series: 'waybill_intent_to_label_seconds_count', values: 0x10 0+1x1620}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="SweeperStandsStill"}', exp_samples: []}
      - {eval_time: 1620m, expr: 'count(ALERTS{alertname="SweeperStandsStill", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: NewKeyOnEveryRetry
    interval: 1m
    input_series:
      - {series: 'waybill_parcel_conflicts_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="NewKeyOnEveryRetry"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="NewKeyOnEveryRetry", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: FirstSentAtChanges
    interval: 1m
    input_series:
      - {series: 'waybill_first_sent_conflicts_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="FirstSentAtChanges"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="FirstSentAtChanges", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: KeysKeptTooShort
    interval: 1m
    input_series:
      - {series: 'waybill_late_repeats_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="KeysKeptTooShort"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="KeysKeptTooShort", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: KeyOfAnotherCaller
    interval: 1m
    input_series:
      - {series: 'waybill_replay_caller_mismatch_total', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="KeyOfAnotherCaller"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="KeyOfAnotherCaller", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: LeaseTooShort
    interval: 1m
    input_series:
      - {series: 'waybill_lost_leases_total', values: 0x10 0+1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="LeaseTooShort"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="LeaseTooShort", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: WorkersDie
    interval: 1m
    input_series:
      - {series: 'waybill_takeovers_total', values: 0x10 0+2x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="WorkersDie"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="WorkersDie", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ReconciliationStale
    interval: 1m
    input_series:
      - {series: 'waybill_reconcile_last_success_timestamp_seconds{carrier="ups"}', values: 0x10 0x1620}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ReconciliationStale"}', exp_samples: []}
      - {eval_time: 1620m, expr: 'count(ALERTS{alertname="ReconciliationStale", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DisputeDeadlineNear
    interval: 1m
    input_series:
      - {series: 'waybill_reconcile_dispute_deadline_timestamp_seconds{carrier="ups"}', values: 999999x10 86400x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DisputeDeadlineNear"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="DisputeDeadlineNear", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: OverchargesUnreviewed
    interval: 1m
    input_series:
      - {series: 'waybill_reconcile_open_amount{carrier="ups",currency="USD"}', values: 0x10 101x4380}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="OverchargesUnreviewed"}', exp_samples: []}
      - {eval_time: 4380m, expr: 'count(ALERTS{alertname="OverchargesUnreviewed", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ReconciliationMetricsDown
    interval: 1m
    input_series:
      - {series: 'waybill_reconcile_metrics_up', values: 1x10 0x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ReconciliationMetricsDown"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ReconciliationMetricsDown", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: CarrierNeverReconciled
    interval: 5m
    input_series:
      - {series: 'waybill_intents_ended_total{carrier="a", state="purchased"}', values: 0+1x700}
      - {series: 'waybill_intents_ended_total{carrier="b", state="purchased"}', values: 0+1x700}
      - {series: 'waybill_reconcile_last_success_timestamp_seconds{carrier="b"}', values: 0+300x700}
    promql_expr_test:
      - {eval_time: 47h, expr: 'ALERTS{alertname="CarrierNeverReconciled"}', exp_samples: []}
      - {eval_time: 52h, expr: 'count(ALERTS{alertname="CarrierNeverReconciled", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DatabaseNotDurable
    interval: 1m
    input_series:
      - {series: 'waybill_db_unsafe_setting{setting="fsync"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DatabaseNotDurable"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="DatabaseNotDurable", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: StandbyNotSynchronous
    interval: 1m
    input_series:
      - {series: 'waybill_db_asynchronous_standby', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="StandbyNotSynchronous"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="StandbyNotSynchronous", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: DatabaseClockStepped
    interval: 1m
    input_series:
      - {series: 'waybill_db_clock_steps_total', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="DatabaseClockStepped"}', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="DatabaseClockStepped", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: TransactionLeftOpen
    interval: 1m
    input_series:
      - {series: 'waybill_db_oldest_transaction_age', values: 50x10 200000x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TransactionLeftOpen"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TransactionLeftOpen", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: TransactionLeftOpen on an idle database
    interval: 1m
    input_series:
      - {series: 'waybill_db_oldest_transaction_age', values: 0+180x100}
    promql_expr_test:
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TransactionLeftOpen", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: TransactionLeftOpen ignores a backup of 50 minutes under load
    interval: 1m
    input_series:
      - {series: 'waybill_db_oldest_transaction_age', values: 0+60000x50 50x50}
    promql_expr_test:
      - {eval_time: 50m, expr: 'ALERTS{alertname="TransactionLeftOpen", alertstate="firing"}', exp_samples: []}
      - {eval_time: 65m, expr: 'ALERTS{alertname="TransactionLeftOpen"}', exp_samples: []}
  - name: TransactionLeftOpen ignores successive snapshots under load
    interval: 1m
    input_series:
      - {series: 'waybill_db_oldest_transaction_age', values: 6000+100x19 6000+100x19 6000+100x19 6000+100x19}
    promql_expr_test:
      - {eval_time: 75m, expr: 'ALERTS{alertname="TransactionLeftOpen", alertstate="firing"}', exp_samples: []}
  - name: IndexInvalid
    interval: 1m
    input_series:
      - {series: 'waybill_db_invalid_indexes', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="IndexInvalid"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="IndexInvalid", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: VoidLabelDownloaded
    interval: 1m
    input_series:
      - {series: 'waybill_void_label_downloads_total', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="VoidLabelDownloaded"}', exp_samples: []}
      - {eval_time: 20m, expr: 'count(ALERTS{alertname="VoidLabelDownloaded", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ManifestWaiting
    interval: 1m
    input_series:
      - {series: 'waybill_oldest_pending_manifest_seconds{carrier="a"}', values: 200x10 400x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ManifestWaiting"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ManifestWaiting", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ManifestFailed
    interval: 1m
    input_series:
      - {series: 'waybill_manifest_batches{carrier="a", state="failed"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ManifestFailed"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ManifestFailed", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: ManifestInDoubt
    interval: 1m
    input_series:
      - {series: 'waybill_manifest_batches{carrier="a", state="in_doubt"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="ManifestInDoubt"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="ManifestInDoubt", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: TrackingFails
    interval: 1m
    input_series:
      - {series: 'waybill_tracking_failures{carrier="a"}', values: 4x10 9x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TrackingFails"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TrackingFails", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: TrackingBehind
    interval: 1m
    input_series:
      - {series: 'waybill_tracking_overdue_labels{carrier="a"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="TrackingBehind"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="TrackingBehind", alertstate="firing"})', exp_samples: [{value: 1}]}
  - name: UnusedLabelsExpiring
    interval: 1m
    input_series:
      - {series: 'waybill_unused_labels_expiring{carrier="a"}', values: 0x10 1x90}
    promql_expr_test:
      - {eval_time: 10m, expr: 'ALERTS{alertname="UnusedLabelsExpiring"}', exp_samples: []}
      - {eval_time: 90m, expr: 'count(ALERTS{alertname="UnusedLabelsExpiring", alertstate="firing"})', exp_samples: [{value: 1}]}
