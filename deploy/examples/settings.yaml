# Settings for "nannyctl apply -f settings.yaml". It needs a machine named shop, and the two variables of the target.
# Groups, schedules, freezes, targets and rules are known by their name. Protections and limits are known by their scope, which is
# "default" or "group:NAME". A protection can also be for one machine. If two machines have one name, add "cluster: NAME".
# The other sections are guest_settings (like protections), accepted_risks (cve, machine, reason, until) and advisories (download).
# To exclude a machine, add update_policies (machine, policy: report-only or ignored). guest_settings can set minimum_age_days.
version: 4

groups:
  - name: databases
    tags: [db]
    max_unavailable: 1

  - name: web
    tags: [web]
    after: [databases]

schedules:
  - name: production
    action: patch-guests
    when: Sunday 03:00
    time_zone: Europe/Berlin
    groups: [databases, web]
    follows:
      schedule: staging
      days: 2
    options:
      restart_services: true

  - name: staging
    action: patch-guests
    when: Wednesday 03:00
    time_zone: Europe/Berlin
    filter: tags=="staging"

freezes:
  - name: new-year
    from: 2030-12-20
    until: 2031-01-02
    time_zone: Europe/Berlin
    schedules: [production]

protections:
  - scope: default
    method: snapshot-or-backup

  - machine: shop
    probes:
      - url: http://localhost:8080/health

holds:
  - machine: shop
    packages: ["php*"]
    reason: The shop needs PHP 8.2

limits:
  - scope: group:web
    security_days: 2

targets:
  - name: phone
    kind: gotify
    url: ${GOTIFY_URL}
    secret: ${GOTIFY_TOKEN}

rules:
  - name: problems
    severity: warning
    group_recoveries: true
    quiet: true
    targets: [phone]
