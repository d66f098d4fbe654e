# Scrapes a cluster of "scripts/start.sh 3node".
# For a cluster of your own, enter its hosts, and the token if its cluster file has one. The alerts expect the job name predastore.
scrape_configs:
  - job_name: predastore
    scrape_interval: 15s
    static_configs:
      - targets: ["127.11.12.1:9464", "127.11.12.2:9464", "127.11.12.3:9464"]
    # authorization:
    #   credentials: TOKEN

rule_files:
  - alerts.yml
