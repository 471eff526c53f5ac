apiVersion: v2
name: hansard
description: Self-hosted company chat with a complete audit log.
type: application
version: 0.5.0
appVersion: 0.5.0
kubeVersion: ">=1.32.0-0"
