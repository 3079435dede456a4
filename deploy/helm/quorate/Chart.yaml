apiVersion: v2
name: quorate
description: High availability for PostgreSQL, with failover that does not depend on an operator or on the API server
type: application
version: 0.9.0
appVersion: 0.9.0
# For sidecar containers, which the pooler uses.
kubeVersion: ">=1.29.0-0"
keywords: [postgresql, high-availability, failover]
