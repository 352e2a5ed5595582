# A widget for Homepage's services.yaml: how many machines have each verdict.
# Make a token that only reads, and set it as HOMEPAGE_VAR_NANNYORLEANS_TOKEN in Homepage's environment:
#   nannyctl tokens create homepage --scope view --until 365d
# Keep "Not checked": 0 urgent machines says nothing about machines that were not checked. A count that is not known is shown as "-".
- Updates:
    - NannyOrleans:
        href: https://nanny.example.com
        widget:
          type: customapi
          url: https://nanny.example.com/api/summary
          refreshInterval: 60000
          headers:
            Authorization: "Bearer {{HOMEPAGE_VAR_NANNYORLEANS_TOKEN}}"
          mappings:
            - { field: verdicts.urgent, label: Urgent }
            - { field: verdicts.needs_work, label: Needs work }
            - { field: verdicts.unknown, label: Not checked }
            - { field: verdicts.fine, label: Fine }
