# Add this to Prometheus' own prometheus.yml.
# 1. Write the value of NANNY_Telemetry__MetricsToken into /etc/prometheus/nannyorleans.token, readable only by Prometheus.
# 2. Copy alerts.yml to /etc/prometheus/nannyorleans.rules.yml.
# 3. Put your server's address and port into targets. With several servers, list each API process and each silo, not the load balancer.
#    A silo answers at port 8091, without TLS.
rule_files:
  - /etc/prometheus/nannyorleans.rules.yml
scrape_configs:
  - job_name: nannyorleans
    scheme: https
    authorization:
      credentials_file: /etc/prometheus/nannyorleans.token
    static_configs:
      - targets: ["nanny.example.com"]
    # For a server with its own authority, save the output of "nanny-api authority" in this file:
    # tls_config:
    #   ca_file: /etc/prometheus/nannyorleans.pem
