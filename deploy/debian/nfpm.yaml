name: waybill
arch: ${ARCH}
version: ${VERSION}
version_schema: none
section: net
maintainer: Waybill maintainers
description: |
  Buys each shipping label exactly once
  HTTP API, carrier worker and invoice reconciliation on PostgreSQL.
depends: [ca-certificates, passwd]
suggests: [postgresql]
contents:
  - {src: dist/usr, dst: /usr, type: tree}
  - {src: deploy/systemd/*, dst: /lib/systemd/system/}
  - {src: carriers.yaml, dst: /etc/waybill/carriers.yaml, type: config}
  - {src: deploy/reconcile.yaml, dst: /etc/waybill/reconcile.yaml, type: config}
  - {src: deploy/waybill.env, dst: /etc/waybill/waybill.env, type: config, file_info: {mode: 0600}}
scripts:
  postinstall: deploy/debian/postinst
  preremove: deploy/debian/prerm
