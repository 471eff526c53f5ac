apiVersion: v2
name: hansard
description: Company instant messaging whose audit log is the message store.
type: application
version: 0.3.0
appVersion: 0.3.0
kubeVersion: ">=1.32.0-0"
