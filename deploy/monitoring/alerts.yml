# Prometheus rules for /metrics. Each silo reports the whole fleet, so figures are taken with max.
groups:
  - name: nannyorleans
    rules:
      - alert: NannyOrleansSilent
        expr: absent(nanny_nodes)
        for: 10m
        labels: {severity: critical}
        annotations: {summary: "NannyOrleans reports nothing, so it may send no notifications either."}
      - alert: NannyOrleansServerMissing
        expr: max(nanny_servers{nanny_server_status="missing"}) > 0
        for: 5m
        labels: {severity: warning}
        annotations: {summary: "Missing NannyOrleans servers: {{ $value }}. Run nannyctl server to see which."}
      - alert: NannyOrleansError
        expr: max by (nanny_alert_kind) (nanny_alerts{nanny_alert_severity="error"}) > 0
        labels: {severity: critical}
        annotations: {summary: "Open alerts of kind {{ $labels.nanny_alert_kind }}: {{ $value }}. Its Alerts page says what to do."}
      - alert: NannyOrleansWarning
        expr: max by (nanny_alert_kind) (nanny_alerts{nanny_alert_severity="warning"}) > 0
        labels: {severity: warning}
        annotations: {summary: "Open alerts of kind {{ $labels.nanny_alert_kind }}: {{ $value }}. Its Alerts page says what to do."}
      - alert: NannyOrleansWorkFails
        expr: max by (nanny_pass) (nanny_pass_failing) > 0
        for: 5m
        labels: {severity: critical}
        annotations: {summary: "Background work keeps failing: {{ $labels.nanny_pass }}. For alerts, the list of open ones is old."}
      - alert: NannyOrleansJobWaits
        expr: max(nanny_outbox_oldest_age_seconds) > 21600
        labels: {severity: warning}
        annotations: {summary: "A task has waited for its agent for over six hours."}
