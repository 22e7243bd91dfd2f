# Configuration of `waybill reconcile nightly`. Relative paths start at this file's folder.

# Reports are written to <out>/<day>/<carrier>/.
out: /var/lib/waybill/reports
timezone: UTC

# Assigns files to carrier entries by kind and account number. No credentials are read.
carriers: carriers.yaml
# rules: rules.yaml    # tolerances, limits, deadlines, charge kinds and ledger codes
# since: 2026-01-01    # earlier labels need not be billed, and earlier charges need no label
# skip: [sim]          # carriers that are left out of reconciliation and journals
# settle: true         # settle in-doubt intents that an invoice proves were bought

sources:
  - folder: /var/lib/waybill/invoices
    # Every source takes these options:
    # match: "*.csv"
    # timeout: 4h # For the whole source. The default is an hour for every 64 MiB.
    # carrier: fedex-eu
    # format: fedex-intl
    # columns: map.yaml
    # account: "0012345"
    # date_order: day-first
    # decimal_mark: comma
    # encoding: windows-1252 # For files without a byte order mark. The default is UTF-8.

  # Confirm the server's fingerprint with the carrier, because an impostor would get the password and could supply invoices.
  # A password also answers keyboard-interactive prompts. One-time codes are not supported.
  # - sftp:
  #     host: sftp.example.com
  #     port: 22
  #     user: waybill
  #     path: outgoing
  #     key_file: sftp_key          # or password_env: SFTP_PASSWORD
  #     known_hosts: known_hosts    # required

  # - s3:
  #     endpoint: https://s3.eu-west-1.amazonaws.com
  #     region: eu-west-1
  #     bucket: finance
  #     prefix: invoices/
  #     # Without these: AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN.
  #     access_key_env: INVOICES_ACCESS_KEY
  #     secret_key_env: INVOICES_SECRET_KEY
  #     # To use the IAM role of the pod, task or instance, replace those two with "auth: iam".
  #     # The role or key needs s3:ListBucket and s3:GetObject.

  # ShipEngine's reports have only adjustments. Its postage needs another source.
  # - shipengine: {base_url: "https://api.shipengine.com", api_key_env: SHIPENGINE_API_KEY}

# notify:
#   smtp:
#     host: smtp.example.com
#     port: 587
#     tls: starttls                 # or implicit, none
#     user: waybill
#     password_env: SMTP_PASSWORD
#     from: waybill@example.com
#     to: [finance@example.com]
#   webhook:
#     url_env: SUMMARY_URL          # or url
#     secret_env: SUMMARY_SECRET    # optional: a Standard Webhooks secret, whsec_...
