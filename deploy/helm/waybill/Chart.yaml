apiVersion: v2
name: waybill
description: Buys each shipping label exactly once and reconciles carrier invoices.
type: application
version: 0.2.0
kubeVersion: ">=1.30.0-0"
