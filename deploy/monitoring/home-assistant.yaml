# Sensors for Home Assistant's configuration.yaml: how many machines have each verdict.
# Make a token that only reads, and write "nannyorleans_authorization: Bearer TOKEN" into secrets.yaml:
#   nannyctl tokens create home-assistant --scope view --until 365d
# The sensors are unavailable when the server does not answer, the token has expired, or the counts are not known. Do not add "| int(0)"
# or "| default(0)": that would show these cases as 0. Use a current Home Assistant: releases of 2024 do not check availability first.
rest:
  - resource: https://nanny.example.com/api/summary
    scan_interval: 300
    headers:
      Authorization: !secret nannyorleans_authorization
    sensor:
      - name: NannyOrleans urgent
        unit_of_measurement: machines
        availability: "{{ value_json is defined and value_json.verdicts is mapping }}"
        value_template: "{{ value_json.verdicts.urgent }}"
      - name: NannyOrleans needs work
        unit_of_measurement: machines
        availability: "{{ value_json is defined and value_json.verdicts is mapping }}"
        value_template: "{{ value_json.verdicts.needs_work }}"
      - name: NannyOrleans not checked
        unit_of_measurement: machines
        availability: "{{ value_json is defined and value_json.verdicts is mapping }}"
        value_template: "{{ value_json.verdicts.unknown }}"
