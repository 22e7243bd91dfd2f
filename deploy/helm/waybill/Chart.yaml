apiVersion: v2
name: waybill
description: Buys each shipping label exactly once and reconciles carrier invoices.
type: application
# Helm needs the number here. A test compares it with internal/command/VERSION.
version: 0.9.0
appVersion: 0.9.0
kubeVersion: ">=1.30.0-0"
