apiVersion: v1
kind: ConfigMap
metadata:
  name: hansard-digest
  namespace: hansard
  labels:
    app.kubernetes.io/name: hansard
    app.kubernetes.io/component: worker
data:
  # The NetworkPolicy allows ports 25, 465, 587 and 2525.
  HANSARD_SMTP_URL: smtp://mail.example.com
  HANSARD_SMTP_USER: chat
  HANSARD_MAIL_FROM: Hansard <chat@example.com>
  # The URL that users open in their browsers.
  HANSARD_PUBLIC_URL: https://hansard.example.com
  # The worker discovers the other nodes through any ready node.
  HANSARD_NODES: hansard-node-ready:7400
