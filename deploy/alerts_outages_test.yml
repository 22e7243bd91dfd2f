# promtool test rules alerts_outages_test.yml
# Each case is an hour with one event. It lists every page of that hour.
rule_files: [alerts.yml]
evaluation_interval: 1m
tests:
  - name: a carrier is down for three minutes
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x3 0x57}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x3 0x57}
      - {series: 'waybill_intents_left_to_person', values: 5x60}
      - {series: 'waybill_oldest_pending_manifest_seconds{carrier="ups"}', values: 0+60x3 0x57}
    promql_expr_test:
      - eval_time: 59m
        expr: &pages count by (alertname) (max_over_time(ALERTS{severity="page", alertstate="firing"}[1h]))
        exp_samples: []
  - name: a carrier stays down while a wave moves at another
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x60}
      - {series: 'waybill_account_waiting{carrier="usps"}', values: 900x60}
      - {series: 'waybill_intents_ended_total{carrier="usps",state="purchased"}', values: 0+100x60}
      - {series: 'waybill_intents_left_to_person', values: 5x60}
      - {series: 'waybill_oldest_pending_manifest_seconds{carrier="ups"}', values: 0+60x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="LabelsWaiting"}', value: 1}]
  - name: a wave waits for the request limit
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x60}
      - {series: 'waybill_intents_ended_total{carrier="ups",state="purchased"}', values: 0+100x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: an account is out of funds, and orders expire
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x60}
      - {series: 'waybill_account_state{carrier="ups",state="out_of_funds"}', values: 1x60}
      - {series: 'waybill_intents_ended_total{carrier="ups",state="rejected",reason="expired"}', values: 0x5 0+5x55}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="AccountOutOfFunds"}', value: 1}]
  - name: Postgres refuses a new worker's first five labels, and then a trial's label every five minutes
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="fedex"}', values: 140x60}
      - {series: 'waybill_unstored_labels_total{carrier="fedex"}', values: 5x4 6x4 7x4 8x4 9x4 10x4 11x4 12x4 13x4 14x4 15x4 16x5}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="LabelsNotStored"}', value: 1}]
  - name: an account is topped up after half an hour
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x60}
      - {series: 'waybill_account_state{carrier="ups",state="out_of_funds"}', values: 1x30 0x30}
      - {series: 'waybill_intents_ended_total{carrier="ups",state="purchased"}', values: 0x30 100+100x30}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="AccountOutOfFunds"}', value: 1}]
  - name: a new worker's first wave is rejected, and the account is paused for 25 minutes
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_intents_ended_total{carrier="ups",state="rejected",reason="refused"}', values: _x12 14x48}
      - {series: 'waybill_oldest_pending_seconds', values: 0x13 0+60x25 0x20}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 0x13 5x25 0x20}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="OrdersRejected"}', value: 1}]
  - name: a paused account has no orders
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_account_state{carrier="ups",state="paused"}', values: 1x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: a paused account has orders
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 5x60}
      - {series: 'waybill_account_state{carrier="ups",state="paused"}', values: 1x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="LabelsWaiting"}', value: 1}]
  - name: all workers are outdated
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="LabelsWaiting"}', value: 1}]
  - name: the database is restored, and a recovery begins
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x27 0x33}
      - {series: 'waybill_lost_commits', values: 1x20 0x40}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="CommitsLost"}', value: 1}]
  - name: the database fails over
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_requests_total{code="200"}', values: 0+100x60}
      - {series: 'waybill_requests_total{code="503"}', values: 0x5 50x55}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: the database is down
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_requests_total{code="503"}', values: 0+100x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="RequestsRefused"}', value: 1}]
  - name: one of two workers is down
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'up{job="worker",instance="b"}', values: 0x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: the only machine is down for half an hour
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 0x30 1x30}
      - {series: 'up{job="worker"}', values: 0x30 1x30}
      - {series: 'waybill_oldest_pending_seconds', values: _x31 1800x5 0x24}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: [{labels: '{alertname="ServiceDown"}', value: 1}]
  - name: one order fails at a quiet account while a wave moves at another
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_oldest_pending_seconds{carrier="usps"}', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="usps"}', values: 900x60}
      - {series: 'waybill_intents_ended_total{carrier="usps",state="purchased"}', values: 0+100x60}
      - {series: 'waybill_account_oldest_pending_seconds{carrier="ups"}', values: 0+60x60}
    promql_expr_test:
      - eval_time: 5m
        expr: *pages
        exp_samples: [{labels: '{alertname="LabelsWaiting"}', value: 1}]
  - name: a void waits briefly at a quiet account while a wave moves at another
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x60}
      - {series: 'waybill_account_oldest_pending_seconds{carrier="usps"}', values: 0+60x60}
      - {series: 'waybill_account_waiting{carrier="usps"}', values: 900x60}
      - {series: 'waybill_intents_ended_total{carrier="usps",state="purchased"}', values: 0+100x60}
      - {series: 'waybill_account_waiting{carrier="ups"}', values: 0x20 1 0x39}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: the backlog is measured, but another gauge fails
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_task_overdue_seconds{job="worker",task="gauge"}', values: 0+60x60}
      - {series: 'waybill_oldest_pending_seconds{job="worker"}', values: 0x60}
    promql_expr_test:
      - eval_time: 59m
        expr: *pages
        exp_samples: []
  - name: a carrier fails just after the workers have come back
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 0x9 1x50}
      - {series: 'waybill_oldest_pending_seconds', values: _x10 0+60x50}
      - {series: 'waybill_account_oldest_pending_seconds{carrier="ups"}', values: _x10 0+60x50}
    promql_expr_test:
      - eval_time: 15m
        expr: *pages
        exp_samples: [{labels: '{alertname="ServiceDown"}', value: 1}, {labels: '{alertname="LabelsWaiting"}', value: 1}]
  - name: the only waiting order is in doubt for a minute
    interval: 1m
    input_series:
      - {series: 'up{job="api"}', values: 1x60}
      - {series: 'up{job="worker"}', values: 1x60}
      - {series: 'waybill_oldest_pending_seconds', values: 0+60x5 0 420+60x3 0x50}
      - {series: 'waybill_account_oldest_pending_seconds{carrier="ups"}', values: 0+60x5 0 420+60x3 0x50}
    promql_expr_test:
      - eval_time: 6m
        expr: &paging count by (alertname) (ALERTS{severity="page", alertstate="firing"})
        exp_samples: [{labels: '{alertname="LabelsWaiting"}', value: 1}]
      - eval_time: 16m
        expr: *paging
        exp_samples: []
